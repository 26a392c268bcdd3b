// node ioredis-sentinel.js IOREDIS PORT,PORT,...: adds jobs to the list `ioredis` of the server that the Sentinels name.
const [, , ioredis, ports] = process.argv;
const Redis = require(ioredis);

const redis = new Redis({
  name: 'mymaster',
  sentinels: ports.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) })),
  failoverDetector: true,
});
redis.on('error', (error) => console.log(`error ${error.message}`));
process.stdin.on('end', () => process.exit(0)).resume();

let done = 0;
const add = () => redis.rpush('ioredis', `job-${done + 1}.`)
  .then(() => { done++; console.log('done'); }, (error) => console.log(`error ${error.message}`))
  .then(() => setTimeout(add, 20));
add();
