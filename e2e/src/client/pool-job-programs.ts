/* The programs of pool-jobs.spec.ts. Each prints one line of JSON at its end. */

const rows = `
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { trace } from '@opentelemetry/api';
const worker = randomUUID();
export const getWorker = () => worker;
export const echo = (value) => value;
export const price = ({ id, count }) => ({ id, cents: count * 25 });
export const delay = (value) => sleep(300, value);
export function check(n) {
  if (n % 4 === 3) throw new RangeError('cannot reach ' + process.env.DATABASE_URL);
  return n === 0 ? { $error: { item: 0, message: 'only data' } } : n;
}
export const echoAll = (values) => values.map((value) => (value === 'bad' ? new RangeError('bad row') : [value, values.length]));
export const ignoreAll = () => {};
export const getTraceId = () => trace.getActiveSpan()?.spanContext().traceId;`;

const head = `
import { deepStrictEqual } from 'node:assert';
import { connect } from '@das-node/client';
import * as local from './rows.js';
process.env.DATABASE_URL = '//ada:hunter2-hunter2@db';
const das = await connect();
const module = new URL('./rows.js', import.meta.url);
const options = { sandbox: true, env: ['DATABASE_URL'] };
const pool = das.pool(module, options);
const collect = async (values) => { const all = []; for await (const value of values) all.push(value); return all; };
const run = async (submitted) => collect((await submitted).results());
const explain = (call) => call.then(() => 'no error', ({ name, message }) => name + ': ' + message);
const print = (value) => console.log(JSON.stringify(value));
const forged = { $value: { text: '[["Date","2027-01-01T00:00:00.000Z"]]' } };
const rich = [new Date(5), new Map([[1n, undefined]]), undefined, Buffer.from('a'), Buffer.alloc(2e6, 7), forged, { plain: [1] }];`;

const sharing = `${head}
const workers = new Set([await pool.run('getWorker')]);
const all = { name: 'n', tolerate: 1, halt: 'now', retries: 5, retryDelayMs: 1, timeoutMs: 9e4, deadlineMs: 9e5, priority: 7, concurrency: 1, rate: '900/s' };
const replica = (await connect({ sandbox: true })).pool(module, { env: ['DATABASE_URL'], retries: 3 });
for (const worker of await run(pool.submit('getWorker', [1, 2], all))) workers.add(worker);
await pool.close();
workers.add(await replica.run('getWorker')).add(...(await run(replica.submit('getWorker', [1]))));
const uploads = Array.from({ length: 30 }, (_, upload) => Array.from({ length: upload }, (_, id) => ({ id, count: upload })));
deepStrictEqual(await Promise.all(uploads.map((upload) => run(replica.submit('price', upload)))), uploads.map((upload) => upload.map(local.price)));
const odd = [1e21, 2 ** 53 + 2, 5e-324, '\\ud800', '\\u0000', '12345678901234567890', { b: 1, 2: 2, a: [[]] }, null];
for (const items of [odd, [...odd, 'x'.repeat(1e5)]]) deepStrictEqual(await run(replica.submit('echo', items)), items);
print({ workers: workers.size, closed: await explain(pool.submit('echo', [1])) });`;

const submitAndExit = `${head}
print([(await pool.submit('delay', rich)).id, (await das.submit((value) => value, [forged], options)).id]);
process.exit();`;

const readById = `${head}
const [ofPool, ordinary] = process.argv.slice(2);
deepStrictEqual(await collect(das.job(ofPool).results()), rich);
const settled = await collect(das.job(ofPool).settled());
deepStrictEqual(settled.sort((a, b) => a.index - b.index).map(({ value }) => value), rich);
print(await collect(das.job(ordinary).results()));`;

const failures = `${head}
const numbers = [0, 1, 2, 3, 4, 5, 6, 7];
const job = await pool.submit('check', numbers, { tolerate: 2, retries: 1 });
const settled = (await collect(job.settled())).sort((a, b) => a.index - b.index);
const before = [];
const stop = await explain((async () => { for await (const value of job.results()) before.push(value); })());
print({
  id: job.id,
  outcomes: settled.map(({ value, reason }) => value ?? reason.cause.name),
  before,
  stop,
  strict: await explain(run(pool.submit('check', numbers, { retries: 0 }))),
});`;

const refusals = `${head}
const broken = await das.pool(new URL('./broken.js', import.meta.url), options).submit('echo', Array(200).fill(1), { tolerate: '100%' });
print({
  workspace: await explain(das.pool(module, { env: [] }).submit('echo', [1])),
  option: await explain(pool.submit('echo', [1], { network: true })),
  load: await explain(broken.wait()),
  failedItems: (await broken.status()).items.failed,
  ofFunction: await run(das.pool((n) => n * 2n, options).submit([4n])).then(String),
});`;

const traces = `${head}
import './tracing.js';
import { trace } from '@opentelemetry/api';
const traced = das.pool(new URL('./traced-rows.js', import.meta.url), options);
const submitInSpan = () => trace.getTracer('test').startActiveSpan('upload', async (span) =>
  span.spanContext().traceId === (await run(traced.submit('getTraceId', [1])))[0]);
print([await submitInSpan(), await submitInSpan()]);`;

const cursors = `${head}
async function* readRows(count, error) {
  for (let id = 0; id < count; id++) yield { id, count: 1, text: 'é'.repeat(10_000) };
  if (error) throw error;
}
const key = { idempotencyKey: 'cursor-1' };
const broken = await explain(pool.submit('price', readRows(900, new Error('the cursor is closed')), key));
const job = await pool.submit('price', readRows(1_000), key);
const isSame = job.id === (await pool.submit('price', readRows(1_000), key)).id;
const ids = await das.run((row) => row.id, readRows(1_000), { env: [] });
deepStrictEqual((await run(job)).map(({ id }) => id), ids);
print({ broken, isSame, results: ids.length });`;

const diagnostics = `${head}
const built = das.pool(new URL('./dist/built.js', import.meta.url), options);
const { built: { status } } = await built.checkReadiness('built', { timeoutMs: 60_000 });
const job = await built.submit('fail', [1], { retries: 0, tolerate: 1 });
const lines = await collect(job.logs());
const [{ reason }] = await collect(job.settled());
const stacks = [reason.cause.stack, await built.run('fail', 0).catch(({ stack }) => stack)];
print({ status, stacks, lines: lines.map(({ text, job: id, item }) => [JSON.parse(text).pad.length, id === job.id, item]) });`;

const batches = `${head}
const job = await pool.submit('echoAll', [...rich, 'bad'], { batchSize: 3, tolerate: 1 });
const outcomes = (await collect(job.settled())).map((one) => (one.status === 'fulfilled' ? one.value : one.reason.cause.name));
deepStrictEqual(outcomes, [...rich.map((value, at) => [value, at < 6 ? 3 : 2]), 'RangeError']);
deepStrictEqual(await run(pool.submit('ignoreAll', [1, 2], { batchSize: 2 })), [undefined, undefined]);
async function* trickle() { for (let n = 0; n < 7; n++) yield await new Promise((end) => setTimeout(end, 100, n)); }
const measure = (items) => items.map(() => items.length);
print({
  streamed: await collect(das.map(measure, trickle(), { batchSize: 3, readAhead: 1 })),
  refused: await explain(collect(pool.map('echoAll', [1], { batchSize: 2 }))),
});`;

export const poolJobProject = {
  'dist/built.js': `export function fail(n) { if (n > 0) console.log(JSON.stringify({ pad: 'x'.repeat(25_000) })); throw new Error('no'); }
//# sourceMappingURL=built.js.map`,
  // The whole first line comes from line 42.
  'dist/built.js.map': JSON.stringify({ version: 3, sources: ['../src/built.ts'], names: [], mappings: 'AAyCA' }),
  'cursors.js': cursors,
  'diagnostics.js': diagnostics,
  'rows.js': rows,
  'broken.js': "throw new Error('no database'); export const echo = (value) => value;",
  'traced-rows.js': "import './tracing.js'; export * from './rows.js';",
  'tracing.js': `import { context, propagation, trace } from '@opentelemetry/api';
    import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
    import { W3CTraceContextPropagator } from '@opentelemetry/core';
    import { TracerProvider } from '@opentelemetry/sdk-trace';
    context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    propagation.setGlobalPropagator(new W3CTraceContextPropagator());
    trace.setGlobalTracerProvider(new TracerProvider());`,
  'sharing.js': sharing,
  'submit-and-exit.js': submitAndExit,
  'read-by-id.js': readById,
  'failures.js': failures,
  'refusals.js': refusals,
  'traces.js': traces,
  'batches.js': batches,
};
