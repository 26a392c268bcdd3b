// The shards: each primary with its replicas, and how much each node has to do.

import {colour, shard} from './colours.js';
import {find, make, say} from './elements.js';
import {amount, bytes, count, microseconds, plural} from './numbers.js';

/** From this number of nodes on, a shard is a small tile with the essentials. */
const MANY = 40;
/** The bars of the nodes are short while no node runs more operations per second than this. */
const IDLE = 200;
const STATES = {
  'ok': 'ok', 'down': 'down', 'cluster-down': 'cluster down', 'loading': 'loading', 'no-link': 'no link', 'syncing': 'syncing',
  'suspected': 'not reached by others', 'refuses': 'refuses this tool', 'no-service': 'serves no client', 'no-writes': 'refuses writes',
};

const parts = new Map();
let structure = '';

/** @param choose is called with the ID of a node that the user has chosen */
export function show(cluster, chosen, choose) {
  const many = cluster.nodes.length > MANY;
  const shards = grouped(cluster.nodes);
  if (many) shards.sort((a, b) => isSound(a) - isSound(b));
  const now = JSON.stringify([many, shards.map(nodes => nodes.map(node => [node.id, node.address, !node.primary]))]);
  if (now !== structure) {
    structure = now;
    parts.clear();
    const list = make('ul', {class: many ? 'tiles many' : 'tiles'}, ...shards.map(nodes => tile(nodes, many, choose)));
    find('shards').replaceChildren(list);
  }
  const busiest = Math.max(IDLE, ...cluster.nodes.map(node => node.values[0] ?? 0));
  for (const nodes of shards) {
    parts.get(nodes[0].id).button.parentElement.style.setProperty('--shard', colour(nodes[0].id));
    for (const node of nodes) update(cluster, node, busiest, chosen);
  }
  say(find('shards-title'), cluster.cluster ? 'Shards' : 'Server');
  say(find('shards-note'), !cluster.cluster ? plural(cluster.nodes.length, 'node', 'nodes') : `${plural(shards.length, 'shard', 'shards')}, ${plural(cluster.nodes.length, 'node', 'nodes')}`);
}

/** Shards with a problem come first where not all can be seen at once. */
const isSound = nodes => nodes.every(node => node.state === 'ok');

/** The shards in the order in which the server names them. */
function grouped(nodes) {
  const shards = new Map();
  for (const node of nodes) {
    const key = shard(node);
    shards.set(key, [...shards.get(key) ?? [], node]);
  }
  return [...shards.values()];
}

function tile(nodes, many, choose) {
  return make('li', {class: 'shard'}, ...nodes.map(node => row(node, many && node !== nodes[0], choose)));
}

function row(node, small, choose) {
  const state = make('span', {class: 'state'});
  const facts = make('span', {class: 'facts'});
  const load = make('span', {class: 'load'});
  const button = make('button', {type: 'button', class: node.primary ? 'node replica' : 'node',
    'aria-label': small ? node.address : null, onclick: () => choose(node.id)},
    make('span', {class: 'dot'}), make('span', {class: 'address'}, small ? '' : node.address), state, facts,
    make('span', {class: 'meter', 'aria-hidden': 'true'}, load));
  parts.set(node.id, {button, state, facts, load, small});
  return button;
}

function update(cluster, node, busiest, chosen) {
  const {button, state, facts, load} = parts.get(node.id);
  const [operations, , high, , memory, , , , , , lag] = node.values;
  const role = node.primary ? 'replica' : node.slotCount ? 'primary' : 'no slots';
  button.dataset.state = node.state;
  button.setAttribute('aria-pressed', node.id === chosen);
  say(state, node.state === 'ok' ? role : STATES[node.state]);
  const saved = node.memoryParts?.['saved by compression'];
  const used = bytes(memory) + (node.memoryMax > 0 ? ` of ${bytes(node.memoryMax)}` : '') + (saved ? ` · ${bytes(saved)} saved` : '');
  const place = [node.hostname, node.zone].filter(name => name).map(name => ` · ${name}`).join('');
  say(facts, node.problem ? node.problem : node.primary ? `lag ${bytes(lag)}${place}`
    : `${cluster.cluster ? `${count(node.slotCount)} slots · ` : ''}${plural(node.keys, 'key', 'keys')} · ${used}${place}`);
  load.style.width = `${100 * (operations ?? 0) / busiest}%`;
  const budget = Object.entries(node.memoryParts ?? {}).map(([part, size]) => `${part} ${bytes(size)}`).join(', ');
  button.title = `${node.address}${node.zone && ` in ${node.zone}`}, ${role}, ${STATES[node.state]}${node.problem ? ': ' + node.problem : ''}\n`
    + `${amount(operations)} operations/s, 99 % within ${microseconds(high)}, ${bytes(memory)}\n${budget && `${budget}\n`}${node.version}`;
}
