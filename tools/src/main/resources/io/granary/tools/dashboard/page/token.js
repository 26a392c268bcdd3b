// The token. It arrives behind the # of the page's address, and is taken out of it at once, so that no copied link contains it.

import {store, stored} from './storage.js';

const OPEN_ADDRESS = 'Open the whole address that granary dashboard has printed, with the part behind the #.';

const given = location.hash.slice(1);
const invited = given.startsWith('once-');
history.replaceState(null, '', location.pathname + location.search);

export const token = (invited ? await enter(given) : given) || stored('token') || '';
let accepted = false;

/** Exchanges the invitation with which the browser was started for the token. Returns an empty text if it was used before. */
async function enter(invitation) {
  const response = await fetch('api/enter', {method: 'POST', body: JSON.stringify({invitation})});
  return (await response.json()).token;
}

/** Called when the server has accepted the token. A wrong one never replaces the stored one. */
export function accept() {
  accepted = true;
  store('token', token);
}

/** Why the server refuses the token, and what to do. */
export function refusal() {
  const reason = !token ? invited ? 'This address works only once.' : 'The token is missing.'
    : accepted || token === stored('token') ? 'The dashboard was started again, and has a new token.' : 'The token is wrong.';
  return `${reason} ${OPEN_ADDRESS}`;
}

// A browser does not load the page again if only the part behind the # changes.
addEventListener('hashchange', () => location.hash && location.reload());
// Another tab has got a new token.
addEventListener('storage', event => event.key === 'token' && event.newValue && event.newValue !== token && location.reload());
