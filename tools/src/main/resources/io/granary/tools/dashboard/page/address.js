// The page's address, whose parameters hold the view, the search and the key. So reload, Back and links work.

import {make} from './elements.js';

const listeners = [];

export const current = () => Object.fromEntries(new URLSearchParams(location.search));

/** Calls `listener` with the parameters whenever they may have changed, and with those that the user has just chosen. */
export const onChange = listener => listeners.push(listener);

function tell(chosen) {
  for (const listener of listeners) listener(current(), chosen);
}

/** The present address with some other parameters; null removes one. */
export function urlWith(changes) {
  const url = new URL(location.pathname, location);
  url.search = new URLSearchParams(Object.entries({...current(), ...changes}).filter(([, value]) => value != null));
  return url;
}

export function go(changes) {
  const url = urlWith(changes);
  if (url.search !== location.search) history.pushState(null, '', url);
  tell(changes);
}

/** Follows a link without loading the page, unless the user wants another tab or window. */
export function follow(event, changes) {
  if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  go(changes);
}

export const link = (changes, ...children) => make('a', {href: urlWith(changes), onclick: event => follow(event, changes)}, ...children);

/** A link to the value of a key. Without a database, the server looks for the key in all of them. */
export const keyLink = (key, ...children) => link(
  {view: 'keys', key: key.name, server: key.server || null, database: key.database ?? null, from: null, to: null}, ...children);

addEventListener('popstate', () => tell({}));
