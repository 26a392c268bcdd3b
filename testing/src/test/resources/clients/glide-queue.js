// node glide-queue.js PORT,PORT,... GLIDE: a queue with Valkey GLIDE, which finds the primary among the nodes. Answers each line "push JOB"
// or "pop" with "+" and the result, or with "-" and the error. The next line after an error gets a new client.
const [, , ports, glide] = process.argv;
const { GlideClient, Logger } = require(glide);
const { createInterface } = require('readline');

Logger.init('off');
const addresses = ports.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }));

(async () => {
  let client;
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, job] = line.split(' ');
    try {
      client ??= await GlideClient.createClient({ addresses, requestTimeout: 5000, advancedConfiguration: { connectionTimeout: 5000 } });
      console.log(`+${(await (command === 'push' ? client.lpush('glide', [job]) : client.rpop('glide'))) ?? ''}`);
    } catch (error) {
      console.log(`-${String(error).replaceAll('\n', ' ')}`);
      client?.close();
      client = undefined;
    }
  }
})();
