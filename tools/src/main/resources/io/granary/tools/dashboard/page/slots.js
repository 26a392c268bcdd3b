// The map of all slots, coloured by their owners or by what they hold.

import {colour, isDark} from './colours.js';
import {find, make, say} from './elements.js';
import {bytes, count, plural, significant} from './numbers.js';
import {read} from './server.js';

const SLOTS = 16384;
const REFRESH_MS = 5000;
const OWNERS_LISTED = 12;
const HOTTEST = 5;
const RANGES_LISTED = 4;
const SERVING = new Set(['ok', 'suspected', 'refuses', 'no-writes']);
const MEASURES = {
  keys: number => `${count(number)} ${number === 1 ? 'key' : 'keys'}`,
  memory: bytes,
  load: number => `${significant(number / 10_000)} % of a core`,
};

const canvas = find('slot-map');
const owners = new Array(SLOTS);
const targets = new Array(SLOTS);
/** The states of the nodes by their IDs. */
let states = new Map();
let names = new Map();
let nodes = [];
let moves = [];
let measure = 'owner';
let values = null;
let notice = '';
let columns = 1;
let cell = 1;
let pointed = -1;
let drawn = '';

export function show(cluster) {
  nodes = cluster.nodes;
  moves = cluster.moves;
  names = new Map(nodes.map(node => [node.id, node.address]));
  states = new Map(nodes.map(node => [node.id, node.state]));
  owners.fill(null);
  targets.fill(null);
  for (const node of nodes) each(node.slots, slot => owners[slot] = node.id);
  for (const move of moves) each(move.slots, slot => targets[slot] = move.target);
  draw();
}

/** Whether no running node owns a slot. The other owners refuse their clients then, too, but they have their keys. */
const isLost = slot => !owners[slot] || states.get(owners[slot]) === 'down';

function each(ranges, visit) {
  for (let i = 0; i < ranges.length; i += 2) {
    for (let slot = ranges[i]; slot <= ranges[i + 1]; slot++) visit(slot);
  }
}

/** Fills the width with whole pixels; a slot is larger on a wide screen. */
function fit() {
  const width = canvas.parentElement.clientWidth - 2 * parseFloat(getComputedStyle(canvas.parentElement).paddingLeft);
  const scale = devicePixelRatio;
  cell = Math.max(3, Math.round((width > 700 ? 4 : 3) * scale));
  columns = Math.floor(width * scale / cell);
  canvas.width = columns * cell;
  canvas.height = Math.ceil(SLOTS / columns) * cell;
  canvas.style.width = `${canvas.width / scale}px`;
  canvas.style.height = `${canvas.height / scale}px`;
}

export function draw(again) {
  // before the first picture, all slots would look lost
  if (!canvas.parentElement.clientWidth || !nodes.length) return;
  const state = [measure, isDark(), canvas.parentElement.clientWidth, values?.version, nodes.map(node => node.id + node.state + node.slots.join()).join('|'),
    moves.map(move => move.target + move.slots.join()).join('|')].join(';');
  if (state !== drawn || again) {
    drawn = state;
    fit();
    paint();
    legend();
  }
  readout();
}

function paint() {
  const context = canvas.getContext('2d');
  const style = getComputedStyle(canvas);
  const hatching = [style.getPropertyValue('--bad'), style.getPropertyValue('--bad-back')];
  const gap = cell > 3 ? 1 : 0;
  const highest = values ? Math.max(...values.slots) : 0;
  context.clearRect(0, 0, canvas.width, canvas.height);
  for (let slot = 0; slot < SLOTS; slot++) {
    const column = slot % columns;
    const line = Math.floor(slot / columns);
    context.globalAlpha = 1;
    if (isLost(slot)) {
      context.fillStyle = hatching[(column + line) % 6 < 4 ? 0 : 1];
    } else if (measure !== 'owner') {
      context.fillStyle = heat(values ? values.slots[slot] : 0, highest);
    } else {
      const moving = targets[slot] && (column + line) % 2;
      context.globalAlpha = SERVING.has(states.get(owners[slot])) ? 1 : 0.35;
      context.fillStyle = colour(moving ? targets[slot] : owners[slot]);
    }
    context.fillRect(column * cell, line * cell, cell - gap, cell - gap);
  }
}

/** From the colour of the background to a strong one, by the logarithm, so that both small and large differences show. */
function heat(value, highest) {
  const share = value > 0 ? 0.12 + 0.88 * Math.log1p(value) / Math.log1p(highest) : 0;
  return isDark() ? `hsl(${28 + 18 * share} ${20 + 70 * share}% ${15 + 50 * share}%)`
    : `hsl(${44 - 26 * share} ${30 + 55 * share}% ${93 - 55 * share}%)`;
}

function legend() {
  const lost = lostRanges();
  const items = lost.length ? [make('span', {class: 'bad lost'}, make('i', {class: 'swatch'}), lostText(lost))] : [];
  if (measure === 'owner') {
    const primaries = nodes.filter(node => node.slotCount && node.state !== 'down');
    if (primaries.length <= OWNERS_LISTED) {
      for (const node of primaries) {
        items.push(swatch(colour(node.id), `${node.address} · ${count(node.slotCount)}${SERVING.has(node.state) ? '' : ', not served'}`));
      }
    } else {
      items.push(make('span', {}, `${count(primaries.length)} owners; point at a slot to see its owner`));
    }
    for (const move of moves) {
      items.push(make('span', {class: 'moving'}, `${plural(size(move.slots), 'slot moves', 'slots move')} to ${names.get(move.target) ?? move.target}`));
    }
  } else if (values) {
    const hottest = values.slots.map((value, slot) => [value, slot]).filter(([value]) => value > 0)
      .sort((a, b) => b[0] - a[0]).slice(0, HOTTEST);
    items.push(make('span', {}, hottest.length ? 'Hottest:' : 'Nothing in any slot'));
    for (const [value, slot] of hottest) {
      items.push(make('span', {}, make('strong', {}, `slot ${slot}`), ` ${MEASURES[measure](value)}`));
    }
  }
  if (notice) items.push(make('span', {class: 'bad'}, notice));
  find('slot-legend').replaceChildren(...items);
}

function swatch(colour, text) {
  const square = make('i', {class: 'swatch'});
  square.style.background = colour;
  return make('span', {}, square, text);
}

/** The first and the last slot of each range of lost slots. */
function lostRanges() {
  const ranges = [];
  for (let slot = 0; slot < SLOTS; slot++) {
    if (!isLost(slot)) continue;
    if (ranges.at(-1)?.[1] === slot - 1) ranges.at(-1)[1] = slot;
    else ranges.push([slot, slot]);
  }
  return ranges;
}

function lostText(ranges) {
  const listed = ranges.slice(0, RANGES_LISTED).map(([first, last]) => first === last ? first : `${first}-${last}`).join(' ');
  return `${plural(size(ranges.flat()), 'slot is', 'slots are')} lost: ${listed}${ranges.length > RANGES_LISTED ? ' …' : ''}`;
}

const size = ranges => ranges.reduce((sum, end, i) => i % 2 ? sum + end - ranges[i - 1] + 1 : sum, 0);

function readout() {
  if (pointed < 0) {
    say(find('slot-readout'), moves.length
      ? `${plural(moves.reduce((sum, move) => sum + size(move.slots), 0), 'slot is', 'slots are')} moving` : '');
    return;
  }
  const owner = names.get(owners[pointed]) ?? 'no owner';
  const target = targets[pointed] ? `, moving to ${names.get(targets[pointed]) ?? targets[pointed]}` : '';
  const value = values ? ` · ${MEASURES[measure](values.slots[pointed])}` : '';
  say(find('slot-readout'), `Slot ${pointed} · ${owner}${isLost(pointed) ? ', lost' : ''}${target}${value}`);
}

async function refresh() {
  if (measure !== 'owner' && canvas.offsetParent && !document.hidden) {
    const asked = measure;
    try {
      const facts = await read('slots', {by: asked});
      if (asked !== measure) return;
      values = {slots: facts.slots, version: Date.now()};
      notice = facts.notice;
    } catch (problem) {
      if (asked !== measure) return;
      values = null;
      notice = problem.message;
    }
    draw(true);
  }
}

canvas.addEventListener('pointermove', event => {
  const box = canvas.getBoundingClientRect();
  const column = Math.floor((event.clientX - box.left) * canvas.width / box.width / cell);
  const slot = Math.floor((event.clientY - box.top) * canvas.height / box.height / cell) * columns + column;
  pointed = column < columns && slot < SLOTS ? slot : -1;
  readout();
});
canvas.addEventListener('pointerleave', () => {
  pointed = -1;
  readout();
});
canvas.addEventListener('keydown', event => {
  const step = {ArrowRight: 1, ArrowLeft: -1, ArrowDown: columns, ArrowUp: -columns, Home: -SLOTS, End: SLOTS}[event.key];
  if (step) {
    event.preventDefault();
    pointed = Math.min(SLOTS - 1, Math.max(0, pointed + step));
    readout();
  }
});
find('slot-measure').addEventListener('change', event => {
  measure = event.target.value;
  values = null;
  notice = '';
  draw(true);
  refresh();
});
addEventListener('resize', () => draw());
setInterval(refresh, REFRESH_MS);
