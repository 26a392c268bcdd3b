// The dialog in which the user sees a plan and confirms it. Only the plan for the present content of its fields can be confirmed.

import {find, make, problemLines, say} from './elements.js';
import {order} from './server.js';

const dialog = find('dialog');
const result = make('div', {class: 'plan', 'aria-live': 'polite'});
let planner = null;
/** Grows whenever the dialog shows something else, so that a late answer is dropped. */
let version = 0;

/**
 * Opens the dialog without a plan. `plan` returns `{content, id, verb}`: what to show, and unless there is nothing to do, the plan's ID
 * and the text of the button that confirms it.
 */
export function open(title, fields, plan) {
  planner = plan;
  say(find('dialog-title'), title);
  find('dialog-body').replaceChildren(...fields, result);
  discardPlan();
  dialog.showModal();
}

export const discardPlan = () => show([]);

export function makePlan() {
  return attempt('Making a plan…', planner, ({id, verb, content}) =>
    show(content, id && make('button', {type: 'button', class: 'primary', id: 'confirm', onclick: () => confirm(id)}, verb)));
}

function confirm(plan) {
  attempt('Checking the plan…', () => order('run', {plan}), () => dialog.close());
  // The second click of a double click must not hide a refusal.
  find('dialog-close').disabled = true;
  find('dialog-body').inert = true;
}

async function attempt(note, request, done) {
  const mine = show([make('p', {class: 'note'}, note)]);
  try {
    const answer = await request();
    if (version === mine) done(answer);
  } catch (problem) {
    if (version === mine) show(problemLines([problem.message]), make('button', {type: 'button', onclick: makePlan}, 'Make a new plan'));
  }
}

function show(content, button) {
  result.replaceChildren(...content);
  find('dialog-close').disabled = false;
  find('dialog-body').inert = false;
  say(find('dialog-close'), button?.id === 'confirm' ? 'Cancel' : 'Close');
  find('dialog-action').replaceChildren(...button ? [button] : []);
  return ++version;
}

find('dialog-close').addEventListener('click', () => dialog.close());
dialog.addEventListener('cancel', event => {
  if (find('dialog-close').disabled) event.preventDefault();
});
dialog.querySelector('form').addEventListener('submit', event => {
  event.preventDefault();
  makePlan();
});
addEventListener('popstate', () => dialog.close());
