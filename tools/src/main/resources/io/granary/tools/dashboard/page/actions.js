// Changes of the cluster. Each shows its plan first, and begins when the user agrees.

import {discardPlan, makePlan, open} from './dialog.js';
import {find, make, table} from './elements.js';
import {bytes, count, plural} from './numbers.js';
import {on, order} from './server.js';

const MEASURES = {slots: count, keys: count, memory: bytes, load: count};

let allowed = false;
let shown = '';

on('settings', settings => {
  allowed = !settings.readOnly;
  find('read-only').hidden = allowed;
});

/** Offers what can be done with the cluster, or with the chosen node. */
export function show(cluster, chosen) {
  const node = cluster.nodes.find(each => each.id === chosen);
  const now = `${allowed} ${cluster.cluster} ${node?.id} ${node?.primary}`;
  if (now === shown) return;
  shown = now;
  const buttons = [];
  if (allowed && cluster.cluster) {
    if (node) buttons.push(action(node.primary ? 'Make it the primary…' : 'Replace this primary…', () => failover(node)));
    buttons.push(action('Rebalance…', rebalance), action('Add a node…', addNode));
  }
  find('cluster-actions').replaceChildren(...buttons);
}

const action = (title, run) => make('button', {type: 'button', onclick: run}, title);

const paragraphs = steps => steps.map(step => make('p', {}, step));

function rebalance() {
  const by = make('select', {onchange: makePlan}, ...Object.entries(
    {slots: 'slots', keys: 'keys', memory: 'bytes', load: 'processor time'}).map(([value, text]) => make('option', {value}, text)));
  const empty = make('input', {type: 'checkbox', checked: true, onchange: makePlan});
  open('Rebalance', [
    make('label', {}, 'Every primary gets the same share of the ', by),
    make('label', {}, empty, ' also primaries without slots'),
  ], async () => {
    const plan = await order('plan-rebalance', {by: by.value, empty: empty.checked});
    if (!plan.moves.length) return {content: [make('p', {}, 'The cluster is balanced: there is nothing to move.')]};
    const slots = plan.moves.reduce((sum, move) => sum + move.slotCount, 0);
    const form = MEASURES[by.value];
    return {
      id: plan.id,
      verb: `Move ${plural(slots, 'slot', 'slots')}`,
      content: [
        ...plan.warnings.map(warning => make('p', {class: 'warning'}, warning)),
        ...paragraphs(plan.first.map(task => `First ${task}`)),
        table([['From', ''], ['To', ''], ['Slots', 'number']],
          plan.moves.map(move => [move.sourceAddress, move.targetAddress, count(move.slotCount)])),
        table([['Primary', ''], ['Now', 'number'], ['Then', 'number']],
          plan.nodes.map(node => [node.address, form(node[by.value]), form(node[`${by.value}Then`])])),
      ],
    };
  });
  makePlan();
}

function failover(node) {
  open('Failover', [], async () => {
    const plan = await order('plan-failover', {node: node.id, role: node.primary ? 'replica' : 'primary'});
    return {id: plan.id, verb: 'Fail over', content: paragraphs(plan.steps)};
  });
  makePlan();
}

function addNode() {
  // An address that is half typed is not contacted.
  const address = make('input', {placeholder: 'host:port', 'aria-label': 'Address of the new node', required: true, oninput: discardPlan});
  const role = make('select', {'aria-label': 'Role', onchange: () => address.value && makePlan()},
    make('option', {value: 'replica'}, 'a replica'), make('option', {value: 'primary'}, 'a primary without slots'));
  open('Add a node', [
    make('label', {}, 'An empty node at ', address),
    make('label', {}, 'becomes ', role),
    make('button', {}, 'Show the plan'),
  ], async () => {
    const plan = await order('plan-add-node', {address: address.value, role: role.value});
    return {id: plan.id, verb: 'Add the node', content: paragraphs(plan.steps)};
  });
}
