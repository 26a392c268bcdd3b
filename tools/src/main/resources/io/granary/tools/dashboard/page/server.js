// The connection to the dashboard's server.

import {accept, refusal, token} from './token.js';

const listeners = new Map();
const headers = {Authorization: `Bearer ${encodeURIComponent(token)}`};

/** Calls `listener` with each document of a topic. */
export function on(topic, listener) {
  listeners.set(topic, [...listeners.get(topic) ?? [], listener]);
}

function tell(topic, facts) {
  for (const listener of listeners.get(topic) ?? []) listener(facts);
}

async function answer(response) {
  const facts = await response.json();
  if (!response.ok) throw new Error(facts.problem);
  return facts;
}

/** Parameters without a value are left out. */
export async function read(path, parameters) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value != null));
  return answer(await fetch(`api/${path}?${query}`, {headers}));
}

export async function order(path, parameters) {
  return answer(await fetch(`api/${path}`, {method: 'POST', headers, body: JSON.stringify(parameters ?? {})}));
}

/** Receives the events until the connection ends. */
async function receive() {
  const response = await fetch('api/stream', {headers});
  if (response.status === 401) return false;
  if (!response.ok) await answer(response);
  accept();
  tell('connection', '');
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (;;) {
    const {value, done} = await reader.read();
    if (done) return true;
    const events = (text + value).split('\n\n');
    text = events.pop();
    for (const event of events) {
      const [, topic, data] = /^event: (\w+)\ndata: (.*)$/s.exec(event) ?? [];
      if (topic) tell(topic, JSON.parse(data));
    }
  }
}

/** Receives events for as long as the page is open, and connects again when the connection is lost. */
export async function listen() {
  for (;;) {
    let welcome = true;
    try {
      welcome = await receive();
    } catch (problem) {
      console.info(problem);
    }
    if (!welcome) {
      tell('connection', refusal());
      return;
    }
    tell('connection', 'The dashboard does not answer. This page tries again every second.');
    await new Promise(resume => setTimeout(resume, 1000));
  }
}
