/* Modules that misbehave, and a program that gives the same calls to a pool and to Piscina. */

/** Each call prints its label when it starts, so that the test can count its runs. */
const work = `
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
const worker = randomUUID();
const tenants = new AsyncLocalStorage();
let release;
const released = new Promise((resolve) => (release = resolve));
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const fail = () => { throw new Error('stray'); };
const actions = {
  identify: () => worker,
  leaveRejection: () => void released.then(fail),
  leaveException: () => void released.then(() => setTimeout(fail)),
  leaveExit: () => void released.then(() => setTimeout(() => process.exit(0))),
  leaveInterval: () => void setInterval(() => {}, 10),
  handle: () => void process.on('unhandledRejection', () => {}),
  meetStray: async () => (release(), await pause(300), worker),
  throwInTimer: () => new Promise((resolve) => setTimeout(() => resolve(fail()))),
  exit: () => process.exit(3),
  exitLater: () => (setTimeout(() => process.exit(0)), worker),
  enterTenant: () => void tenants.enterWith('ada'),
  readTenant: () => tenants.getStore() ?? 'none',
  hang: () => new Promise(() => setInterval(() => {}, 1000)),
  spin: () => { for (;;); },
  allocate: () => { for (const all = []; ; ) all.push(Buffer.alloc(16 << 20, 1)); },
};
export default ({ action, label }) => (console.log('run', label), actions[action]());`;

const loadsOnce = `
import { existsSync, writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
export { default } from './module.js';
const mark = isMainThread ? 'pool.mark' : 'piscina.mark';
if (!existsSync(mark)) {
  writeFileSync(mark, '');
  throw new Error('no database');
}`;

const compare = `
const [product, ...names] = process.argv.slice(2);
const { connect, Piscina } = await import(product === 'piscina' ? 'piscina' : '@das-node/client');
const das = await connect?.({ onWarning: () => {} });
// Piscina does not always keep the program alive while a call waits.
setInterval(() => {}, 1000);
const starts = new Map();
const write = process.stdout.write.bind(process.stdout);
process.stdout.write = (text, ...more) => {
  for (const [, label] of String(text).matchAll(/run (.*)/g)) starts.get(label)?.();
  return write(text, ...more);
};

function openPool(file, { concurrency = 1, ...options } = {}) {
  const url = new URL(file, import.meta.url);
  if (product === 'piscina') {
    const piscina = new Piscina({ filename: url.href, minThreads: concurrency, maxThreads: concurrency, idleTimeout: 6e4 });
    piscina.on('error', () => {});
    return (task, signal) => piscina.run(task, { signal });
  }
  // On a single node, the next call gets the same worker if that still exists. The variable keeps pools from sharing workers.
  const place = product === 'sandbox' ? { sandbox: true, env: { POOL: crypto.randomUUID() }, placement: { name: ['node-2'] } } : { placement: { name: ['node-1'] } };
  const pool = das.pool(url, { concurrency, ...options, ...place });
  return (task, signal) => pool.with({ signal }).run('default', task);
}

let calls = 0;
/** Returns a function that makes a call, and resolves with its result or with "failed". */
function open(file = './module.js', options) {
  const run = openPool(file, options);
  return (action, signal) => {
    const label = action + ' ' + calls++;
    const started = new Promise((resolve) => starts.set(label, resolve));
    return Object.assign(run({ action, label }, signal).catch(() => 'failed'), { started });
  };
}
const describe = (first, result) => (result === 'failed' ? result : result === first ? 'same worker' : 'new worker');

/** Makes the calls in turn. Returns the outcome of the last one, and of a later call. */
async function runInTurn(...actions) {
  const call = open();
  const first = await call('identify');
  let result;
  for (const action of actions) result = await call(action);
  return [describe(first, result), describe(first, await call('identify'))];
}

/** All workers hang, and healthy calls wait behind them. */
async function abortAll(action, options) {
  const call = open('./module.js', options);
  const stop = new AbortController();
  const hanging = Array.from({ length: options.concurrency }, () => call(action, stop.signal));
  await hanging[0].started;
  const waiting = [call('readTenant'), call('readTenant')];
  stop.abort();
  const results = await Promise.all([hanging[0], ...waiting]);
  return [...results, await call('readTenant')];
}

const cases = {
  rejection: () => runInTurn('leaveRejection', 'meetStray'),
  handledRejection: () => runInTurn('handle', 'leaveRejection', 'meetStray'),
  exception: () => runInTurn('leaveException', 'meetStray'),
  interval: () => runInTurn('leaveInterval', 'identify'),
  ownException: () => runInTurn('leaveInterval', 'throwInTimer'),
  exit: () => runInTurn('exit'),
  exitDuringNextCall: () => runInTurn('leaveExit', 'meetStray'),
  async exitAfterCall() {
    const call = open();
    const first = await call('exitLater');
    let result = first;
    // Piscina can give a call to a thread that is about to exit.
    while (result === first || (product === 'piscina' && result === 'failed')) result = await call('identify');
    return [describe(first, result)];
  },
  async tenant() {
    const call = open();
    await call('enterTenant');
    return [await call('readTenant')];
  },
  async failedLoad() {
    const call = open('./loads-once.js');
    return [await call('readTenant'), await call('readTenant')];
  },
  async brokenModule() {
    const run = openPool('./broken.js');
    const readError = () => run({}).catch(({ message }) => message);
    return [describe(await readError(), await readError())];
  },
  slowLoad: async () => [await open('./slow.js', { timeoutMs: 2000 })('readTenant')],
  hang: () => abortAll('hang', { concurrency: 2 }),
  spin: () => abortAll('spin', { concurrency: 1 }),
};
const results = {};
for (const name of names) results[name] = await cases[name]();
await das?.close();
write(JSON.stringify(results) + '\\n', () => process.exit(0));`;

/** One worker runs several calls at once. The first one hangs, and the second one ends only long after the abort. */
const shared = `
import { connect } from '@das-node/client';
const das = await connect();
const work = async (ms) => (console.log('run', ms), await new Promise((end) => setTimeout(end, ms)), process.pid);
const pool = das.pool(work, { concurrency: 1, itemsPerSlot: 4 });
const stop = new AbortController();
process.on('SIGUSR2', () => stop.abort());
const [, first] = await Promise.all([pool.with(stop).run(1e9).catch(() => {}), pool.run(9000)]);
console.log(JSON.stringify({ isReplaced: first !== (await pool.run(0)) }));`;

/** After many fast calls, the pool sends many calls ahead. All of them would hang, as in the outage of a database. */
const outage = `
import { connect } from '@das-node/client';
const das = await connect({ onWarning: () => {} });
const work = (hangs) => (hangs ? new Promise(() => (console.log('hangs'), setInterval(() => {}, 1000))) : 'healthy');
const pool = das.pool(work, { concurrency: 2 });
for (let round = 0; round < 3; round++) await Promise.all(Array.from({ length: 300 }, () => pool.run(false)));
await Promise.allSettled(Array.from({ length: 200 }, () => pool.with({ signal: AbortSignal.timeout(1000) }).run(true)));
console.log(JSON.stringify(await pool.run(false)));`;

/** A call can no longer finish, but its timer continues, while a long call keeps their worker alive. Prints who has written in turn. */
const givenUp = `
import { readFileSync } from 'node:fs';
import { connect } from '@das-node/client';
const das = await connect();
async function work(ms) {
  const { appendFileSync } = await import('node:fs');
  if (ms !== 'broken') return new Promise((resolve) => setTimeout(resolve, ms));
  setInterval(() => appendFileSync('writers.txt', process.pid + ' '), 10);
  await new Promise((resolve) => setTimeout(() => resolve(JSON.parse('{')), 300));
}
const pool = das.pool(work, { concurrency: 2, itemsPerSlot: 4, retries: 1 });
const outcomes = await Promise.allSettled(['broken', 5000].map((ms) => pool.run(ms)));
const writers = readFileSync('writers.txt', 'utf8').trim().split(' ');
const turns = writers.filter((writer, index) => writer !== writers[index - 1]).length;
console.log(JSON.stringify({ outcomes: outcomes.map(({ status }) => status), turns }));`;

/** The calls behind a hanging call finish in the same worker, but their results wait for it. */
const withheld = `
import { connect } from '@das-node/client';
const das = await connect();
const work = async (n) => (n === 0 ? new Promise(() => {}) : (console.log('run', n), n));
const pool = das.pool(work, { concurrency: 1, itemsPerSlot: 4, timeoutMs: 2000 });
console.log(JSON.stringify(await Promise.all([0, 1, 2, 3, 4, 5].map((n) => pool.run(n).catch(() => 'failed')))));`;

const limits = `
import { connect } from '@das-node/client';
const das = await connect({ onWarning: () => {} });
const pool = das.pool(new URL('./module.js', import.meta.url), { sandbox: true, limits: { memoryBytes: 128 * 2 ** 20 } });
console.log(JSON.stringify(await pool.run('default', { action: 'allocate' }).catch(({ message }) => message)));`;

const flags = `
import { connect } from '@das-node/client';
const das = await connect({ onWarning: () => {} });
const read = async () => [globalThis.agents, (await import('node:inspector')).url() ?? 'no debugger', process.execArgv.filter((flag) => flag.startsWith('--env'))];
console.log(JSON.stringify(await das.pool(read, { env: ['NODE_OPTIONS'] }).run()));`;

/** Like the loader of Yarn, it breaks a process that it is not meant for. */
const preload = `
if (/das\\.c?js$/.test(process.argv[1] ?? '')) throw new Error('the preload runs in das');
(globalThis.agents ??= []).push('preload');`;

export const misbehavingProject = {
  'module.js': work,
  'loads-once.js': loadsOnce,
  'broken.js': "import { randomUUID } from 'node:crypto'; throw new Error(randomUUID());",
  'slow.js': "export { default } from './module.js'; await new Promise((resolve) => setTimeout(resolve, 3000));",
  'compare.js': compare,
  'shared.js': shared,
  'outage.js': outage,
  'given-up.js': givenUp,
  'withheld.js': withheld,
  'limits.js': limits,
  'flags.js': flags,
  'agent.cjs': "(globalThis.agents ??= []).push('required');",
  'agent.mjs': "(globalThis.agents ??= []).push('imported');",
  'preload.cjs': preload,
  'settings.txt': 'WIDTH=5\n',
  'job.js': 'export const map = () => globalThis.agents;',
};
