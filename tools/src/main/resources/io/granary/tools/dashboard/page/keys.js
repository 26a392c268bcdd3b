// Finds keys on all nodes by their name or a pattern, and lists the search indexes.

import {current, go, keyLink} from './address.js';
import {find, make, problemLines, say, table} from './elements.js';
import {databaseName, typeName} from './names.js';
import {bytes, count, percent, plural} from './numbers.js';
import {read} from './server.js';

const KEYS_AT_ONCE = 100;

const list = find('found');
let search = null;

const idOf = (name, server, database) => `${server ?? 0} ${database} ${name}`;

/** Shows the search of the page's address. A search that the user repeats begins again. */
export function show({match = '*', type = ''}, chosen) {
  if ('match' in chosen || search?.match !== match || search.type !== type) {
    find('pattern').value = match;
    find('type').value = type;
    list.replaceChildren();
    find('keys-problems').replaceChildren();
    search = {match, type, after: '', links: new Map(), problems: new Set()};
    searchOn(search);
  }
  markOpenKey();
  if (!('key' in chosen)) listIndexes();
}

/** Stops when there is enough to look at. */
async function searchOn(mine) {
  find('more').hidden = true;
  const enough = mine.links.size + KEYS_AT_ONCE;
  const found = () => `${plural(mine.links.size, 'key', 'keys')} found`;
  try {
    do {
      say(find('keys-note'), `Searching, ${found()}`);
      const {keys, after, problems} = await read('keys', {match: mine.match, type: mine.type, after: mine.after});
      if (search !== mine) return;
      mine.after = after;
      problems.forEach(problem => mine.problems.add(problem));
      keys.forEach(add);
      markOpenKey();
    } while (mine.after && mine.links.size < enough);
  } catch (problem) {
    if (search !== mine) return;
    mine.problems.add(problem.message);
  }
  say(find('keys-note'), `${mine.problems.size ? 'Incomplete: ' : ''}${found()}${mine.after ? ' so far' : ''}`);
  find('keys-problems').replaceChildren(...problemLines(mine.problems));
  find('more').hidden = !mine.after;
}

/** SCAN may return a key twice. */
function add(key) {
  const id = idOf(key.name, key.server, key.database);
  if (search.links.has(id)) return;
  const database = databaseName(key);
  search.links.set(id, keyLink(key, make('span', {class: 'kind'}, typeName(key.type)), make('span', {class: 'text'}, key.text),
    database ? make('span', {class: 'note'}, database) : null));
  list.append(make('li', {}, search.links.get(id)));
}

function markOpenKey() {
  const {key, server, database} = current();
  list.querySelector('[aria-current]')?.removeAttribute('aria-current');
  search.links.get(idOf(key, server, database))?.setAttribute('aria-current', 'true');
}

async function listIndexes() {
  const indexes = await read('indexes', {}).catch(() => []);
  find('indexes-card').hidden = !indexes.length;
  find('indexes').replaceChildren(table([['Index', 'text'], ['Keys', 'text'], ['Fields', 'wide text'], ['Documents', 'number'],
    ['Memory', 'number'], ['State', '']], indexes.map(index => [index.name, index.keys, index.fields, count(index.documents),
    bytes(index.memory), index.failures ? plural(index.failures, 'document failed', 'documents failed')
      : index.indexed < 1 ? `${percent(100 * index.indexed)} indexed` : 'complete']), ''));
}

function submit(event) {
  event.preventDefault();
  go({match: find('pattern').value || '*', type: find('type').value || null});
}

find('type').addEventListener('change', submit);
find('search').addEventListener('submit', submit);
find('more').addEventListener('click', () => searchOn(search));
