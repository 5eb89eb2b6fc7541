/* The programs of provider-jobs.spec.ts. They are JavaScript, so they apply the decorators themselves. */

const rowsModule = `
import { Fail, registerClass } from '@das-node/client';
import { Module } from '@nestjs/common';
export class Receipt { constructor(id) { this.id = id; } get label() { return 'row ' + this.id; } }
registerClass(Receipt);
export class Rows {
  tries = new Map();
  save({ id, failures = 0, isInvalid }) {
    if (isInvalid) throw new Fail('row ' + id + ' is invalid, try ' + this.count(id));
    if (this.count(id) <= failures) throw new RangeError('row ' + id + ' must wait');
    return id % 2 === 0 ? new Receipt(id) : { id };
  }
  remove() {}
  count(id) { return this.tries.set(id, (this.tries.get(id) ?? 0) + 1).get(id); }
}
export class RowsModule {}
Module({ providers: [Rows] })(RowsModule);`;

const application = `
import { DasModule, getJobsToken } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Rows, RowsModule } from './rows.js';
export const collect = async (values) => { const all = []; for await (const value of values) all.push(value); return all; };
export const describe = (error) => error.problem?.code ?? error.name;
export async function start(root, pool = {}) {
  class AppModule {}
  const file = new URL('./rows.js', import.meta.url);
  const registered = DasModule.registerPool({ file, module: RowsModule, providers: [Rows], sandbox: true, env: [], ...pool });
  Module({ imports: [DasModule.forRoot(root), registered] })(AppModule);
  const app = await NestFactory.createApplicationContext(AppModule, { logger: false });
  return { app, jobs: app.get(getJobsToken(Rows)) };
}`;

/** Uses all that a handle offers, with a cluster or with `local: true`. */
const tour = `
import { collect, describe, start } from './application.js';
const { app, jobs } = await start({ local: process.argv[2] === 'local' });
const rows = [{ id: 1 }, { id: 2, failures: 1 }, { id: 3, failures: 3 }, { id: 4, isInvalid: true }];
const options = { idempotencyKey: 'upload-1', metadata: { user: 7 }, tolerate: '50%' };
const pick = ({ name, state, items, metadata }) => ({ name, state, items, metadata });
const show = (one) => one.reason?.cause.message ?? one.value.label ?? one.value;
const settle = async (job) => (await collect(job.settled())).sort((a, b) => a.index - b.index).map(show);
const job = await jobs.submit('save', rows, options);
const progress = await collect(job.progress());
const found = await jobs.get('save', job.id);
const retry = await found.retry({ idempotencyKey: 'retry-1' });
const strict = await jobs.submit('save', [{ id: 6, isInvalid: true }], { name: 'strict' });
const good = await jobs.submit('save', [{ id: 8 }]);
console.log(JSON.stringify({
  end: progress.at(-1),
  status: pick(await found.status()),
  outcomes: await settle(found),
  isRepeated: (await jobs.submit('save', rows, options)).id === job.id,
  refusals: [
    await jobs.submit('save', rows.slice(1), options).catch(describe),
    await jobs.submit('remove', rows, options).catch(describe),
    await jobs.submit('save', rows, { idempotencyKey: 'a b' }).catch(describe),
    await jobs.submit('save', 'text').catch(describe),
    ...(await Promise.all([['remove', job.id], ['save', 'j-aaaaaaaaaa'], ['save', '..'], ['save', 'last']].map((args) => jobs.get(...args).catch(describe)))),
    await strict.wait().catch(describe),
    await good.wait().then(() => good.retry()).catch(describe),
    await good.resume().catch(describe),
  ],
  retry: { ...pick(await retry.wait()), isOfJob: (await retry.status()).retryOf === job.id, third: (await settle(retry))[2] },
  isRetryRepeated: (await job.retry({ idempotencyKey: 'retry-1' })).id === retry.id,
  strict: [(await strict.status()).name, (await collect(strict.progress())).map(({ state }) => state)],
  results: (await collect(good.results())).map(({ label }) => label),
}));
await app.close();`;

/** Submits one upload with the given value of a variable. */
const deploy = `
import { start } from './application.js';
const { app, jobs } = await start({}, { env: { VERSION: process.argv[2] } });
console.log(JSON.stringify((await jobs.submit('save', [{ id: 9 }], { idempotencyKey: 'upload-2' })).id));
await app.close();`;

/** Pauses, resumes and retries a job of `das.submit`, in the sandbox or not. Its first item fails. */
const handle = `
import { execFileSync } from 'node:child_process';
import { connect } from '@das-node/client';
const warned = {};
warned.promise = new Promise((resolve) => (warned.resolve = resolve));
const das = await connect({ onWarning: (text) => text.includes('is paused') && warned.resolve(text) });
const sandbox = process.argv[2] === 'sandbox';
const code = async (n) => { await new Promise((end) => setTimeout(end, 300)); if (n === 0) throw new Error('token: ' + process.env.API_TOKEN); return n; };
const items = Array.from({ length: 20 }, (_, n) => n);
const options = { sandbox, env: [], retries: 0, tolerate: 1, itemsPerPart: 1, metadata: { a: 1 }, idempotencyKey: 'script-' + sandbox };
const job = await das.submit(code, items, options);
execFileSync('das', ['job', 'pause', job.id]);
const waiting = job.wait();
const paused = [(await job.status()).state, (await job.progress().next()).value.state, (await warned.promise).replaceAll(job.id, 'ID')];
const isRepeated = (await das.submit(code, items, options)).id === job.id;
const resumed = (await job.resume()).state;
const { items: counts } = await waiting;
process.env.API_TOKEN = 'secret';
const retry = await job.retry({ idempotencyKey: 'retry-' + sandbox });
delete process.env.API_TOKEN;
const { retryOf, metadata } = await retry.wait();
const failure = await retry.results().next().catch((error) => error.cause.message);
const ofId = await das.job(retry.id).retry().then((next) => next.wait()).then(({ state }) => state, (error) => error.name);
const runs = [1, 2].map(() => das.run(() => Math.random(), [1], { sandbox, env: [], idempotencyKey: 'run-' + sandbox }));
const [first, second] = await Promise.all(runs);
console.log(JSON.stringify({ paused, isRepeated, resumed, counts, isRetry: retryOf === job.id, failure, ofId, metadata, isOneRun: first[0] === second[0] }));
await das.close();`;

/** Two pools have a function with the same name. */
const twoPools = `
import { writeFileSync } from 'node:fs';
import { connect } from '@das-node/client';
const das = await connect({ sandbox: true });
const submit = (name) => {
  writeFileSync(name, 'export const save = (n) => n;');
  return das.pool(new URL(name, import.meta.url), { env: [] }).submit('save', [1], { idempotencyKey: 'upload-3' });
};
await submit('users.js');
console.log(JSON.stringify(await submit('orders.js').catch((error) => error.problem.code)));
await das.close();`;

export const providerJobProject = {
  'rows.js': rowsModule,
  'application.js': application,
  'tour.js': tour,
  'deploy.js': deploy,
  'two-pools.js': twoPools,
  'handle.js': handle,
};
