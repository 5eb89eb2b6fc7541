// Opens each product for 100 tasks at once. `submit` stores rows, and resolves with their results.
// The comparison favours the peers: their handlers run in this process, and pg-boss and Graphile Worker report a result before they store it.
import { connect } from '@das-node/client';
import { Queue, QueueEvents, Worker } from 'bullmq';
import { Logger, makeWorkerUtils, run } from 'graphile-worker';
import { PgBoss } from 'pg-boss';
import { work } from './task.mjs';

const atOnce = 100;
const slots = 2;
const connectionString = process.env.POSTGRES_URL;

async function openPool(submit) {
  const das = await connect();
  const options = { sandbox: true, network: true, env: [], itemsPerSlot: atOnce / slots };
  const pool = das.pool(new URL('./task.mjs', import.meta.url), options);
  return { submit: (rows) => submit(pool, rows), close: () => das.close() };
}

async function openBullmq() {
  const name = `queue-${Date.now()}`;
  const connection = { host: '127.0.0.1', port: Number(process.env.REDIS_PORT) };
  const queue = new Queue(name, { connection }).setMaxListeners(0);
  const events = new QueueEvents(name, { connection }).setMaxListeners(0);
  const worker = new Worker(name, (job) => work(job.data), { connection, concurrency: atOnce });
  await events.waitUntilReady();
  const submit = async (rows) => {
    const jobs = await queue.addBulk(rows.map((data) => ({ name: 'work', data })));
    return Promise.all(jobs.map((job) => job.waitUntilFinished(events)));
  };
  return { submit, close: () => Promise.all([worker, events, queue].map((part) => part.close())) };
}

/** For a queue whose submitter cannot wait for a result: the handler passes it on. */
class Results {
  #waiting = new Map();
  #nextId = 0;

  async submit(rows, add) {
    const tasks = rows.map((row) => ({ ...row, id: this.#nextId++ }));
    const results = tasks.map(({ id }) => new Promise((resolve) => this.#waiting.set(id, resolve)));
    await add(tasks);
    return Promise.all(results);
  }

  handle = async (task) => {
    this.#waiting.get(task.id)(await work(task));
    this.#waiting.delete(task.id);
  };
}

async function openPgBoss() {
  const boss = new PgBoss({ connectionString, useListenNotify: true });
  const name = `queue-${Date.now()}`;
  const results = new Results();
  // It replaces a lost connection, but an error without a listener would end the whole run.
  boss.on('error', (error) => console.error(`pg-boss: ${error.message}`));
  await boss.start();
  await boss.createQueue(name, { notify: true });
  const options = { batchSize: atOnce / 4, localConcurrency: 4, pollingIntervalSeconds: 0.5, burstWhenBatchFull: true };
  await boss.work(name, options, (jobs) => Promise.all(jobs.map(({ data }) => results.handle(data))));
  const add = (tasks) =>
    boss.insert(
      name,
      tasks.map((data) => ({ data })),
    );
  return { submit: (rows) => results.submit(rows, add), close: () => boss.stop() };
}

async function openGraphile() {
  const results = new Results();
  const batching = { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 };
  const runner = await run({
    taskList: { work: results.handle },
    logger: new Logger(() => () => undefined),
    noHandleSignals: true,
    preset: { worker: { connectionString, concurrentJobs: atOnce, ...batching } },
  });
  const { addJobs, release } = await makeWorkerUtils({ connectionString });
  const add = (tasks) => addJobs(tasks.map((payload) => ({ identifier: 'work', payload })));
  return { submit: (rows) => results.submit(rows, add), close: () => Promise.all([runner.stop(), release()]) };
}

export const products = {
  das: () => openPool(async (pool, rows) => Array.fromAsync((await pool.submit('work', rows)).results())),
  'das-calls': () => openPool((pool, rows) => Promise.all(rows.map((row) => pool.run('work', row)))),
  'bullmq-redis': openBullmq,
  'pg-boss': openPgBoss,
  graphile: openGraphile,
};
