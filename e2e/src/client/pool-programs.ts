/* The project of a user of pools, which pool.spec.ts and pool-faults.spec.ts run. Each program prints one line of JSON at its end. */

const work = `
import { createHash } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { trace } from '@opentelemetry/api';
import { shout } from './lib/shout.js';
export const echo = (value) => value;
export const greet = (name) => (console.log('greeting', name), shout(name) + (process.env.MARK ?? ' unset'));
export const save = (path, text) => writeFileSync(path, text);
export const read = (path) => readFileSync(path, 'utf8');
export const invert = (bytes) => ({ digest: createHash('sha256').update(bytes).digest('hex'), bytes: bytes.reverse() });
export const createFunction = () => ({ list: [() => 1] });
export function fail(log) {
  appendFileSync(log, 'x');
  throw Object.assign(new RangeError('too far', { cause: new Error('inner') }), { limit: 5n });
}
export const crash = () => process.kill(process.pid, 'SIGKILL');
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms, ms));
export const getPid = () => process.pid;
export const getTraceId = () => trace.getActiveSpan()?.spanContext().traceId;
export const map = (n) => shout(String(n));
export function square(n, pidFile) {
  if (n % 500 === 0) writeFileSync(pidFile, String(process.pid));
  for (const end = performance.now() + 1; performance.now() < end; );
  return n * n;
}`;

const head = `
import { connect } from '@das-node/client';
const warnings = [];
const das = await connect({ onWarning: (message) => warnings.push(message) });
const module = new URL('./work.js', import.meta.url);
const settle = (call) => call.then((value) => value, ({ name, message }) => ({ name, message }));
const print = (value) => console.log(JSON.stringify(value));`;

/** It ends without closing anything. */
const calls = `${head}
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
const pool = das.pool(module, { name: 'calls' });
const greeting = await pool.run('greet', 'ada');
await pool.run('save', 'written.txt', 'kept');
const error = await pool.run('fail', 'once.log').catch((thrown) => thrown);
await settle(das.pool(module, { retries: 2, retryDelayMs: 0 }).run('fail', 'thrice.log'));
const bytes = randomBytes(Number(process.env.LARGE_BYTES ?? 3e6));
const inverted = await pool.run('invert', bytes);
const others = await Promise.all(
  [pool.run('sleep', 300), pool.run('crash'), pool.with({ signal: AbortSignal.timeout(1) }).run('sleep', 200), pool.run('echo', 4)].map(settle),
);
const pids = new Set();
for await (const pid of pool.map('getPid', Array(300).fill())) pids.add(pid);
print({
  greeting,
  files: ['written.txt', 'once.log', 'thrice.log'].map((name) => readFileSync(name, 'utf8')),
  error: [error instanceof RangeError, error.message, String(error.limit), error.cause.message, /work\\.js:14/.test(error.stack)],
  isInverted: inverted.digest === createHash('sha256').update(bytes).digest('hex') && bytes.reverse().equals(inverted.bytes),
  others,
  workers: pids.size,
  unsendable: [await settle(pool.run('createFunction')), await settle(pool.run('missing'))],
  sum: await das.pool((a, b) => a + b).run(1n, 2n).then(String),
});`;

const piscina = `${head}
import { deepStrictEqual } from 'node:assert';
import * as fc from 'fast-check';
import { Piscina } from 'piscina';
const [ours, theirs] = [das.pool(module), new Piscina({ filename: module.href, name: 'echo', maxThreads: 1 })];
const kinds = ['BigInt', 'BoxedValues', 'Date', 'Map', 'Set', 'TypedArray', 'SparseArray', 'NullPrototype'];
const special = fc.constantFrom(/a./giu, /(?<a>a)/.exec('ba'), new ArrayBuffer(3), new TypeError('t', { cause: 1 }), '\\ud800');
const any = fc.anything({ ...Object.fromEntries(kinds.map((kind) => ['with' + kind, true])), key: fc.string().filter((key) => key !== '__proto__') });
const values = await fc.sample(fc.tuple(any, special), { numRuns: 500, seed: Number(process.env.DAS_TEST_SEED ?? 1) });
for (const value of values.map((value) => Promise.all([ours.run('echo', value), theirs.run(value)]))) deepStrictEqual(...(await value));
await Promise.all([das.close(), theirs.destroy()]);
print(values.length);`;

const jobs = `${head}
const readMark = { language: 'python', text: 'import os\\ndef map(n):\\n    return os.environ.get("MARK")' };
const lenient = await connect({ sandbox: false });
const withPackage = async (n) => (await import('loud')).default(process.env.MARK + n);
const failed = await das.map((n) => { throw new TypeError('no ' + n); }, [1], { retries: 0 }).next().catch((error) => error);
print({
  functions: [await das.run(withPackage, [1]), await das.run(withPackage, [2], { sandbox: true, env: ['MARK'] })],
  modules: [await das.run(module, [1]), await das.run(module, [2], { sandbox: true, env: [] })],
  texts: [await das.run(readMark, [1]), await lenient.run(readMark, [1]), await das.run(readMark, [1], { sandbox: false })],
  command: (await das.run({ language: 'command', text: 'echo $(printenv MARK){}' }, ['a'], { sandbox: false }))[0].stdout,
  cause: [failed.name, failed.cause instanceof TypeError, failed.cause.message, /function\\.cjs:1/.test(failed.cause.stack)],
  detached: (await das.submit(async (path) => {
    const { existsSync } = await import('node:fs');
    while (!existsSync(path)) await new Promise((resolve) => setTimeout(resolve, 20));
    return process.env.MARK;
  }, ['gate'])).id,
});`;

const sandbox = `${head}
const bare = das.pool(module, { sandbox: true, env: { MARK: undefined } });
const granted = das.pool(module, { sandbox: true, env: ['MARK'], include: ['.env'] });
const results = [await settle(das.pool(module).run('echo', 1)), await bare.run('greet', 'a'), await settle(bare.run('read', '.env'))];
results.push(await granted.run('greet', 'b'), await granted.run('read', '.env'));
results.push(await settle(bare.run('save', 'lost.txt', 'text')), await settle(das.pool(module, { sandbox: true }).run('greet', 'c')));
await bare.close();
print({ results, warnings });`;

const secrets = `${head}
Object.assign(process.env, { PASSWORD: 'redis://:pw@cache', WIDTH: '5' });
const readBoth = () => [process.env.PASSWORD ?? null, process.env.WIDTH ?? null, process.env.MARK ?? null];
const results = [];
for (const options of [{}, { env: { WIDTH: '5', PASSWORD: undefined, MARK: undefined } }]) results.push(await das.pool(readBoth, { name: 'secrets', ...options }).run());
print(results);`;

const rebuild = `${head}
const { writeFileSync } = await import('node:fs');
const results = [];
for (const [file, start] of [['rate.mjs', 'export default'], ['rate.cjs', 'module.exports =']]) {
  writeFileSync(file, start + ' 19');
  writeFileSync('tax.mjs', "import rate from './" + file + "'; export { crash } from './work.js'; export const read = () => rate;");
  const pool = das.pool(new URL('./tax.mjs', import.meta.url), { concurrency: 1 });
  results.push(await pool.run('read'));
  writeFileSync(file, start + ' 7');
  await settle(pool.run('crash'));
  results.push(await pool.run('read').catch((error) => error.message));
  await pool.close();
}
print(results);`;

/** Compares the error of a call with the error of the local function, in both kinds of workers. */
const maskedError = `${head}
process.env.DATABASE_URL = '//ada:hunter2-hunter2@db';
const connectToDatabase = () => new URL(process.env.DATABASE_URL);
const describe = ({ name, message, input }) => [name, message, input];
const outcomes = [];
for (const sandbox of [false, true])
  outcomes.push(await das.pool(connectToDatabase, { name: 'masked', sandbox, env: ['DATABASE_URL'] }).run().catch(describe));
try { connectToDatabase(); } catch (error) { outcomes.push(describe(error)); }
print(outcomes);`;

const traces = `${head}
import './tracing.js';
import { trace } from '@opentelemetry/api';
const pool = das.pool(new URL('./traced-work.js', import.meta.url));
const callInSpan = () => trace.getTracer('test').startActiveSpan('request', async (span) => span.spanContext().traceId === (await pool.run('getTraceId')));
print(await Promise.all([callInSpan(), callInSpan(), callInSpan()]));`;

/** 200 callers make 10,000 calls. Each further 2,000 need a SIGUSR2, so the calls cannot end before the last fault. */
/** A killed worker fails the call that it was running, unless the call has a retry. */
const faults = `${head}
const pool = das.pool(module, { retries: 1 });
let [next, permitted, settled] = [0, 2000, 0];
process.on('SIGUSR2', () => (permitted += 2000));
const wrong = [];
async function callAll() {
  for (let n = next++; n < 10000; n = next++) {
    while (n >= permitted) await new Promise((resolve) => setTimeout(resolve, 10));
    const result = await settle(pool.run('square', n, 'worker.pid'));
    if (result !== n * n) wrong.push([n, result]);
    if (++settled % 2000 === 1000) console.error('settled', settled);
  }
}
await Promise.all(Array.from({ length: 200 }, callAll));
print({ settled, wrong });`;

const timed = `
import { setTimeout as sleep } from 'node:timers/promises';
import { Retry } from '@das-node/client';
export const now = () => Date.now();
export const span = async (ms) => ({ from: Date.now(), to: (await sleep(ms), Date.now()) });
export function throttle() {
  throw new Retry('429', { after: 0, pause: true });
}`;

/** It needs sandboxes, because it submits jobs. */
const tenants = `${head}
const open = (options) => das.pool(new URL('./timed.js', import.meta.url), { sandbox: true, ...options });
const results = async (job) => Array.fromAsync((await job).results());
const delayed = das.run((n) => n, [1], { sandbox: true, delayMs: 6_000 });
const [one, other] = [1, 2].map(() => open({ name: 'paced', rate: '2/s' }));
await Promise.all([one.start(), other.start()]);
const began = Date.now();
const paced = await Promise.all([one.run('now'), other.run('now'), results(one.submit('now', [1, 2])), results(other.submit('now', [1, 2]))]);
const pool = open({ name: 'tenants', perTenant: { concurrency: 1 }, concurrency: 4 });
const spans = await Promise.all(['acme', 'bolt'].map((tenant) => Array.fromAsync(pool.map('span', [200, 200, 200], { tenant }))));
const overlaps = spans.map((all) => all.filter((a) => all.some((b) => a !== b && a.from < b.to && b.from < a.to)).length);
const due = new Date(Date.now() + 3_600_000);
const job = await pool.with({ tenant: 'acme' }).submit('now', [1], { startAt: due });
const { tenant, startAt, waiting } = await job.status();
const moved = new Date(Date.now() + 1_000);
await job.reschedule({ startAt: moved });
const [startedAt] = await results(job);
await delayed;
const delayWarnings = warnings.filter((text) => text.includes('It starts at'));
print({ delayWarnings, pacedMs: Math.max(...paced.flat()) - began, overlaps, shown: [tenant, waiting.code, startAt === due.toISOString()], lateMs: startedAt - moved });`;

const pauses = `${head}
print(await settle(das.pool(new URL('./timed.js', import.meta.url), { sandbox: true }).run('throttle')));`;

export const poolProject = {
  'pauses.js': pauses,
  'tenants.js': tenants,
  'timed.js': timed,
  '.env': '  # a comment\nPASSWORD=redis://:pw@cache\nWIDTH=5\n',
  'masked-error.js': maskedError,
  'work.js': work,
  'traced-work.js': "import './tracing.js'; export * from './work.js';",
  'tracing.js': `import { NodeSDK } from '@opentelemetry/sdk-node';
    import { NoopSpanProcessor } from '@opentelemetry/sdk-trace';
    new NodeSDK({ spanProcessors: [new NoopSpanProcessor()], logRecordProcessors: [], metricReaders: [] }).start();`,
  'lib/shout.js': "export { default as shout } from 'loud';",
  'node_modules/loud/package.json': '{}',
  'node_modules/loud/index.js': "module.exports = (text) => text.toUpperCase() + '!';",
  'calls.js': calls,
  'piscina.js': piscina,
  'jobs.js': jobs,
  'sandbox.js': sandbox,
  'rebuild.js': rebuild,
  'secrets.js': secrets,
  'traces.js': traces,
  'faults.js': faults,
};
