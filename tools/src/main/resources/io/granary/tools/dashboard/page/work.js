// The banner with what a running action prints, and its result.

import {find, make} from './elements.js';
import {store, stored} from './storage.js';

const box = find('work');
/** When the action began whose result the user has closed. The server sends that result again to each new connection. */
let dismissed = Number(stored('dismissed'));

export function show(work) {
  const dismiss = () => {
    dismissed = work.startedMs;
    store('dismissed', dismissed);
    box.hidden = true;
  };
  const state = work.running ? 'running' : work.ok ? 'done' : 'failed';
  box.hidden = work.startedMs === dismissed;
  box.dataset.state = state;
  box.replaceChildren(make('strong', {}, `${work.title}: ${state}`), make('pre', {}, work.lines.join('\n')),
    work.running ? '' : make('button', {type: 'button', class: 'quiet', 'aria-label': 'Close', onclick: dismiss}, '×'));
}
