// Opens each product with two workers. `one` runs an item, and `many` a list of them.
import { fileURLToPath } from 'node:url';
import { connect } from '@das-node/client';
import { Queue, QueueEvents, Worker } from 'bullmq';
import { Piscina } from 'piscina';

const module = new URL('./work.mjs', import.meta.url);

export const products = {
  async das() {
    const das = await connect();
    const pool = das.pool(module);
    const many = async (items) => {
      const results = [];
      for await (const result of pool.map('work', items)) results.push(result);
      return results;
    };
    return { one: (item) => pool.run('work', item), many, close: () => das.close() };
  },

  /** Its processors run in their own processes, as our workers do. */
  async bullmq() {
    const connection = { host: '127.0.0.1', port: Number(process.env.REDIS_PORT) };
    const name = `queue-${Date.now()}`;
    const queue = new Queue(name, { connection }).setMaxListeners(0);
    const events = new QueueEvents(name, { connection }).setMaxListeners(0);
    const worker = new Worker(name, fileURLToPath(module), { connection, concurrency: 2 });
    await events.waitUntilReady();
    const many = async (items) => {
      const jobs = await queue.addBulk(items.map((data) => ({ name: 'work', data })));
      return Promise.all(jobs.map((job) => job.waitUntilFinished(events)));
    };
    const close = () => Promise.all([worker, events, queue].map((part) => part.close()));
    return { one: async (item) => (await many([item]))[0], many, close };
  },

  async piscina() {
    const pool = new Piscina({ filename: module.href, name: 'work', minThreads: 2, maxThreads: 2 });
    const one = (item) => pool.run(item);
    return { one, many: (items) => Promise.all(items.map(one)), close: () => pool.destroy() };
  },
};
