// node node-redis-sentinel.js NODE_REDIS PORT,PORT,...: adds jobs to the list `node-redis` of the server that the Sentinels name. Each job
// also waits for a message, so the subscriber has to follow the server, too.
const [, , nodeRedis, ports] = process.argv;
const { createSentinel } = require(nodeRedis);
const { once, EventEmitter } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');

const redis = createSentinel({
  name: 'mymaster',
  sentinelRootNodes: ports.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) })),
});
redis.on('error', (error) => console.log(`error ${error.message ?? error}`));
process.stdin.on('end', () => process.exit(0)).resume();

async function main() {
  const heard = new EventEmitter();
  await redis.connect();
  await redis.subscribe('added', (job) => heard.emit(job));
  for (let done = 0; ; await sleep(20)) {
    const job = `job-${done + 1}.`;
    try {
      await redis.rPush('node-redis', job);
      await Promise.all([once(heard, job, { signal: AbortSignal.timeout(1000) }), redis.publish('added', job)]);
      done++;
      console.log('done');
    } catch (error) {
      console.log(`error ${error.message}`);
    }
  }
}
main();
