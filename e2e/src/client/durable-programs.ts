/* The programs of durable-jobs.spec.ts. */

/** Each run reports itself to the counter of the test, whose reply can order the death of the worker. */
const work = `
export async function square({ url, n }) {
  const order = await (await fetch(url + '/' + n + '/0')).text();
  if (order.startsWith('crash')) process.kill(process.pid, 'SIGKILL');
  return n * n;
}`;

/**
 * A NestJS application with 100 callers and a consumer group. It submits the jobs in stages, and SIGUSR2 permits the next stage. At its
 * end, it prints the ID and the results of each job, and the jobs that its group has got.
 */
const shop = `
import { setTimeout } from 'node:timers/promises';
import { NoClusterError, connect } from '@das-node/client';
import { DasModule, OnJobEnded } from '@das-node/client/nest';
import { NestFactory } from '@nestjs/core';
const [url, stages, stageJobs] = process.argv.slice(2);
const total = stages * stageJobs;
let [next, permitted] = [0, Number(stageJobs)];
process.on('SIGUSR2', () => (permitted += Number(stageJobs)));

const delivered = new Set();
class Mailer {
  send({ id }) {
    if (delivered.add(id).size % 1000 === 0) console.error('delivered', delivered.size);
  }
}
OnJobEnded({ group: 'mailer' })(Mailer.prototype, 'send', Object.getOwnPropertyDescriptor(Mailer.prototype, 'send'));
const module = { module: class {}, imports: [DasModule.forRoot()], providers: [Mailer] };
const app = await NestFactory.createApplicationContext(module, { logger: false });
const das = await connect({ onNote: (note) => console.error(note) });
const pool = das.pool(new URL('./work.js', import.meta.url), { sandbox: true, network: true, itemsPerSlot: 50, retries: 2 });

/** On a busy machine, an outage can last longer than the client waits. */
async function outlast(act) {
  for (;;) {
    try {
      return await act();
    } catch (error) {
      if (!(error instanceof NoClusterError)) throw error;
    }
  }
}

const submit = (n) => outlast(() => pool.submit('square', [{ url, n }], { idempotencyKey: 'order-' + n }));
const jobs = [];
async function submitAll() {
  for (let n = next++; n < total; n = next++) {
    while (n >= permitted) await setTimeout(10);
    const job = await submit(n);
    jobs[n] = { id: job.id, results: await outlast(() => Array.fromAsync(job.results())) };
  }
}
await Promise.all(Array.from({ length: 100 }, submitAll));
console.error('all jobs have ended');
// A kill seldom falls between a commit and its reply. So each tenth caller acts as if its reply had been lost.
for (let from = 0; from < total; from += 1000)
  await Promise.all(jobs.slice(from, from + 1000).map((_, at) => at % 10 === 0 && submit(from + at)));
while (jobs.some(({ id }) => !delivered.has(id))) await setTimeout(50);
await app.close();
console.log(JSON.stringify({ jobs, delivered: [...delivered] }));`;

export const durableProject = { 'work.js': work, 'shop.js': shop };
