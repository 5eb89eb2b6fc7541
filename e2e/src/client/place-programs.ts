/* The programs of places.spec.ts. Each prints one line of JSON at its end. */

const work = `
import { AsyncLocalStorage } from 'node:async_hooks';
import { registerContext } from '@das-node/client';
export const tenants = new AsyncLocalStorage();
registerContext('tenant', { capture: () => tenants.getStore(), restore: (tenant, run) => tenants.run(tenant, run) });

export async function visit(url) {
  const name = url.split('/').at(-1);
  console.log('before ' + name);
  const order = await (await fetch(url)).text();
  console.log('after ' + name);
  if (order === 'fail') throw new Error('refused');
  if (order === 'crash') process.kill(process.pid, 'SIGABRT');
  const { job, traceparent } = globalThis[Symbol.for('das-node.worker')];
  return { job, traceparent, tenant: tenants.getStore() };
}`;

/** Each item requests its name from a server, which counts these effects and replies only when the program says so. */
const head = `
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from '@das-node/client';
import { tenants } from './work.js';
const das = await connect();
const pool = das.pool(new URL('./work.js', import.meta.url), { sandbox: true, network: true, itemsPerSlot: 50 });
const effects = {};
const arrivals = new Map();
const getArrival = (name) => arrivals.getOrInsertComputed(name, () => Promise.withResolvers());
let isOpen = false;
const server = createServer(({ url }, response) => {
  const name = url.slice(1);
  effects[name] = (effects[name] ?? 0) + 1;
  if (isOpen) response.end();
  getArrival(name).resolve(response);
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const url = 'http://127.0.0.1:' + server.address().port + '/';

/** Resolves when the item waits for its reply. */
async function start(name, options) {
  const job = await tenants.run(name, () => pool.submit('visit', [url + name], options));
  const response = await getArrival(name).promise;
  const end = () => job.wait().then(({ state }) => state, async () => (await job.status()).state);
  return { name, job, end, reply: (order) => (response.end(order), end()) };
}
const startMany = (count, options) => Promise.all(Array.from({ length: count }, (_, n) => start('n' + n, options)));
function print(report) {
  server.close().closeAllConnections();
  console.log(JSON.stringify(report));
}`;

/** The client reads the active span from the global property of OpenTelemetry. Here, the ID of each trace ends with the name of its job. */
const barrier = `${head}
const inject = (name, headers) => {
  if (name) headers.traceparent = '00-' + Buffer.from(name).toString('hex').padStart(32, '0') + '-b7ad6b7169203331-01';
};
globalThis[Symbol.for('opentelemetry.js.api.1')] = { context: { active: () => tenants.getStore() }, propagation: { inject } };
const all = await startMany(100);
const seen = [];
for (const { name, job, reply } of all) {
  await reply();
  const [result] = await Array.fromAsync(job.results());
  seen.push({ name, id: job.id, ...result });
}
print(seen);`;

const neighbours = `${head}
const hanging = await startMany(2);
const third = await (await start('third')).reply();
const [cancelled, failing, late] = await Promise.all([
  start('cancelled'),
  start('failing', { retries: 0 }),
  start('late', { retries: 0, timeoutMs: 6000 }),
]);
await cancelled.job.cancel();
const ends = await Promise.all([cancelled.end(), failing.reply('fail'), late.end()]);
print({ third, ends, hanging: await Promise.all(hanging.map(({ reply }) => reply())), effects });`;

const crash = `${head}
const all = await startMany(10, { retries: Number(process.argv[2]) });
const finished = await Promise.all(all.slice(0, 4).map(({ reply }) => reply()));
isOpen = true;
const crashed = await all[4].reply('crash');
const others = await Promise.all(all.slice(5).map(({ reply }) => reply()));
print({ finished, crashed, others, effects: all.map(({ name }) => effects[name]) });`;

export const placeProject = { 'work.js': work, 'barrier.js': barrier, 'neighbours.js': neighbours, 'crash.js': crash };
