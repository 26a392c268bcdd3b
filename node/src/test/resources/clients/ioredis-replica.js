// node ioredis-replica.js IOREDIS PORT: reads `key` at a replica that the Sentinel names. ioredis checks the role by itself.
const [, , ioredis, port] = process.argv;
const Redis = require(ioredis);

const redis = new Redis({ name: 'mymaster', sentinels: [{ host: '127.0.0.1', port: Number(port) }], role: 'slave' });
redis.on('error', (error) => console.log(`error ${error.message}`));
process.stdin.on('end', () => process.exit(0)).resume();

const read = () => redis.get('key')
  .then((value) => console.log(value === 'value' ? 'done' : `error ${value}`), (error) => console.log(`error ${error.message}`))
  .then(() => setTimeout(read, 20));
read();
