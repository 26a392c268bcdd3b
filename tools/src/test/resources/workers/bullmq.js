// The worker and the producer of JobFramework.
const { Queue, Worker } = require('bullmq');
const fs = require('node:fs');
const readline = require('node:readline');
const { setTimeout } = require('node:timers/promises');
const vm = require('node:vm');

vm.runInThisContext(fs.readFileSync('settings.js', 'utf8'));
const report = error => console.error(String(error));

async function run(job) {
  await setTimeout(Math.random() * 200);
  fs.appendFileSync('finished', `${job.data}\n`);
}

async function produce() {
  const queue = new Queue('jobs', { connection, defaultJobOptions: { removeOnComplete: true } }).on('error', report);
  for await (const line of readline.createInterface({ input: process.stdin })) {
    try {
      await queue.addBulk(line.split(' ').filter(Boolean).map(data => ({ name: 'job', data })));
      console.log(line);
    } catch (error) {
      report(error);
      console.log();
    }
  }
  process.exit();
}

if (process.argv[2] === 'worker') {
  // Stalled jobs return within seconds instead of a minute, so one long fault can stall a job several times.
  const stalls = { lockDuration: 3000, stalledInterval: 1000, maxStalledCount: 10 };
  new Worker('jobs', run, { connection, concurrency: Number(process.argv[3]), ...stalls }).on('error', report);
} else {
  produce();
}
