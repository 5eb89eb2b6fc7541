// One replica of a NestJS application. It submits mails and webhooks, calls its provider, and checks each result. It prints a line of JSON
// for each event. The lines `work` and `rest` on its input start and stop the load, and `import` submits a large import. SIGTERM stops it,
// as in a deployment.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { DasModule, InjectJobs, InjectRemote, OnJobEnded } from '@das-node/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Work, WorkerModule, version } from './work.mjs';

const requestEveryMs = 500;
const tenants = 20;
const reminderDelayMs = 30_000;
const importRows = 100_000;
/** Limits the load during an outage, as the connections of a web server would. */
const pendingMax = 200;

const pending = new Set();
let isWorking = false;
let isStopping = false;

const report = (event) => console.log(JSON.stringify(event));

/** Reports a failure of the work, and lets the shutdown wait for it. */
function track(name, work) {
  const done = work.catch((error) => report({ error: `${name}: ${error}` })).finally(() => pending.delete(done));
  pending.add(done);
  return done;
}

async function* readRows(key) {
  for (let index = 0; index < importRows; index++) yield { key, index };
}

class Shop {
  #webhooks = 0;

  constructor(jobs, work) {
    this.jobs = jobs;
    this.work = work;
  }

  sendMail() {
    return this.#submit('sendMail', (key) => [{ key }], {});
  }

  sendWebhook() {
    const number = (this.#webhooks += 1);
    const limits = { tenant: `tenant-${number % tenants}`, perTenant: { concurrency: 1, rate: '5/s' } };
    const delay = number % 7 === 0 && { delayMs: reminderDelayMs };
    return this.#submit('sendWebhook', (key) => [{ key }], { ...limits, ...delay });
  }

  importRows() {
    return this.#submit('saveRows', readRows, { batchSize: 500, concurrency: 3 });
  }

  async call() {
    const key = randomUUID();
    assert.equal(await this.work.describe(key), `${key} in version ${version}`);
    report({ called: key });
  }

  /** A group handles one job at a time. If it waited for each check, it would fall behind the retention on a busy machine. */
  async checkJob(view) {
    const checked = track(view.id, this.#check(view));
    if (isStopping) await checked;
  }

  /** The job may come from the other replica, or from an earlier version. */
  async #check({ id, state, items, repeated, finishedAt, metadata: { method, key, version } }) {
    const job = await this.jobs.get(method, id);
    const isImport = method === 'saveRows';
    const outcome =
      state === 'succeeded' && (isImport ? items.committed : (await Array.fromAsync(job.results())).join());
    if (outcome !== (isImport ? importRows : `${key} in version ${version}`)) report({ error: `${id} is wrong` });
    const lagMs = Date.now() - Date.parse(finishedAt);
    report({ ended: id, key, items: items.total, hasRepeats: repeated !== undefined, lagMs });
  }

  async #submit(method, listItems, options) {
    const key = randomUUID();
    const notBefore = Date.now() + (options.delayMs ?? 0);
    const named = { name: 'shop', idempotencyKey: key, metadata: { method, key, version } };
    const { id } = await this.jobs.submit(method, listItems(key), { ...named, ...options });
    report({ submitted: id, key, notBefore });
  }
}
InjectJobs(Work)(Shop, undefined, 0);
InjectRemote(Work)(Shop, undefined, 1);
const handler = Object.getOwnPropertyDescriptor(Shop.prototype, 'checkJob');
OnJobEnded({ group: 'checker', name: 'shop' })(Shop.prototype, 'checkJob', handler);
Injectable()(Shop);

const file = new URL('./work.mjs', import.meta.url);
const options = { sandbox: true, network: true, env: ['COUNTER_URL'], itemsPerSlot: 20 };
const pool = DasModule.registerPool({ file, module: WorkerModule, providers: [Work], ...options });
class AppModule {}
Module({ imports: [DasModule.forRoot({ autoStart: false }), pool], providers: [Shop] })(AppModule);

const app = await NestFactory.createApplicationContext(AppModule, { logger: false });
const shop = app.get(Shop);

function begin(method) {
  if (isWorking && pending.size < pendingMax) void track(method, shop[method]());
}

for (const method of ['sendMail', 'sendWebhook', 'call']) setInterval(begin, requestEveryMs, method);
createInterface(process.stdin).on('line', (line) => {
  if (line === 'import') begin('importRows');
  else isWorking = line === 'work';
});
process.once('SIGTERM', async () => {
  isWorking = false;
  isStopping = true;
  await Promise.all(pending);
  await app.close();
  process.exit();
});
