// Opens each product with two workers. `submit` stores a list of rows and resolves with their results. `call` runs one row for a caller who waits.
import { fileURLToPath } from 'node:url';
import { connect } from '@das-node/client';
import { Queue, QueueEvents, Worker, createPostgresBackend } from 'bullmq';

const module = new URL('./work.mjs', import.meta.url);

async function openDas() {
  const das = await connect();
  const pool = das.pool(module, { sandbox: true, env: [] });
  const submit = async (rows) => {
    const job = await pool.submit('save', rows);
    const results = [];
    for await (const result of job.results()) results.push(result);
    return results;
  };
  return { submit, call: (row) => pool.run('save', row), close: () => das.close() };
}

/** Its processors run in their own processes, as our workers do. Its calls have the higher priority. */
async function openBullmq(connection, ...backend) {
  const name = `queue-${Date.now()}`;
  const queue = new Queue(name, { connection }, ...backend).setMaxListeners(0);
  // On Postgres, this creates the tables.
  await queue.waitUntilReady();
  const events = new QueueEvents(name, { connection }, ...backend).setMaxListeners(0);
  await events.waitUntilReady();
  const worker = new Worker(name, fileURLToPath(module), { connection, concurrency: 2 }, ...backend);
  if (backend.length > 0) repeatEvents(worker, events);
  const submit = async (rows, priority = 2) => {
    const jobs = await queue.addBulk(rows.map((data) => ({ name: 'save', data, opts: { priority } })));
    return Promise.all(jobs.map((job) => job.waitUntilFinished(events)));
  };
  const close = () => Promise.all([worker, events, queue].map((part) => part.close()));
  return { submit, call: async (row) => (await submit([row], 1))[0], close };
}

/**
 * On Postgres, `waitUntilFinished` sometimes never resolves, probably because an event is committed after one with a higher number. So the
 * worker repeats each event a little later.
 */
function repeatEvents(worker, events) {
  worker.on('completed', ({ id }, returnvalue) =>
    setTimeout(() => events.emit(`completed:${id}`, { returnvalue }), 50),
  );
}

export const products = {
  das: openDas,
  'bullmq-redis': () => openBullmq({ host: '127.0.0.1', port: Number(process.env.REDIS_PORT) }),
  'bullmq-postgres': () =>
    openBullmq({ connectionString: process.env.POSTGRES_URL, migrate: true }, createPostgresBackend),
};
