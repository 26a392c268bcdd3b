// The two sites of a pair, and the way of the changes between them.

import {find, say} from './elements.js';
import {duration, time} from './numbers.js';

const STATES = {
  active: 'active: accepts writes', standby: 'standby: serves reads', closed: 'closed: refuses writes', unconfirmed: 'unconfirmed: refuses writes',
  silent: 'no answer', none: 'not in the pair', '': 'not known',
};

export function show(cluster) {
  find('pair').hidden = !cluster.site;
  if (!cluster.site) return;
  const site = {otherState: '', completeUpTo: -1, ...cluster.site};
  showSite(find('pair-here'), site.state);
  showSite(find('pair-other'), site.otherState);
  say(find('pair-other').firstElementChild, site.other);
  const states = `${site.state} ${site.otherState}`;
  find('pair-line').dataset.way = states === 'active standby' ? 'there' : states === 'standby active' ? 'here' : 'none';
  say(find('pair-line'), site.state === 'standby' ? completeness(site.completeUpTo, cluster.at)
    : states === 'active standby' ? 'changes' : 'no changes flow');
}

function showSite(element, state) {
  element.dataset.state = state;
  say(element.lastElementChild, STATES[state] ?? state);
}

function completeness(upTo, now) {
  return upTo < 0 ? '' : upTo === 0 ? 'no complete copy' : `complete up to ${time(upTo)}, ${duration(Math.max(0, now - upTo) / 1000)} ago`;
}
