// One replica of a NestJS application. It submits small jobs, calls its provider, and checks each result against a serial loop. It prints
// a line of JSON for each event. The lines `work` and `rest` on its input start and stop the load, and SIGTERM stops it, as in a deployment.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { JobError } from '@das-node/client';
import { DasModule, InjectJobs, InjectRemote, OnJobEnded } from '@das-node/client/nest';
import { Injectable, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Rows, WorkerModule, computeDigest, version } from './work.mjs';

const jobEveryMs = 500;
const callEveryMs = 100;
/** Limits the load during an outage, as the connections of a web server would. */
const pendingMax = 200;

const report = (event) => console.log(JSON.stringify(event));
const listRows = ({ key, count, hasBadRow }) =>
  Array.from({ length: count }, (_, index) => `${key}/${hasBadRow && index === 0 ? 'bad' : index}`);

class Shop {
  #jobCount = 0;

  constructor(jobs, rows) {
    this.jobs = jobs;
    this.rows = rows;
  }

  async submitJob() {
    const number = (this.#jobCount += 1);
    const key = randomUUID();
    const metadata = { key, count: 1 + (number % 20), hasBadRow: number % 25 === 0, version, at: Date.now() };
    const { id } = await this.jobs.submit('save', listRows(metadata), {
      name: 'import',
      idempotencyKey: key,
      metadata,
    });
    report({ submitted: id });
  }

  async call() {
    const row = randomUUID();
    const from = performance.now();
    assert.equal(await this.rows.save(row), computeDigest(row, version));
    report({ callMs: performance.now() - from });
  }

  /** The job may come from the other replica, or from an earlier version. */
  async checkJob({ id, state, items, metadata }) {
    const good = listRows(metadata).filter((row) => !row.endsWith('/bad'));
    const results = [];
    const job = await this.jobs.get('save', id);
    try {
      for await (const { index, value } of job.settled()) results[index] = value;
    } catch (error) {
      // A failed job throws after its last outcome.
      if (!(error instanceof JobError)) throw error;
    }
    const expected = [
      metadata.hasBadRow ? 'failed' : 'succeeded',
      good.length,
      good.map((row) => computeDigest(row, metadata.version)),
    ];
    const isRight = JSON.stringify([state, items.committed, results.filter(Boolean)]) === JSON.stringify(expected);
    report(isRight ? { checked: id, key: metadata.key, jobMs: Date.now() - metadata.at } : { error: `${id} is wrong` });
  }
}
InjectJobs(Rows)(Shop, undefined, 0);
InjectRemote(Rows)(Shop, undefined, 1);
const handler = Object.getOwnPropertyDescriptor(Shop.prototype, 'checkJob');
OnJobEnded({ group: 'checker', name: 'import' })(Shop.prototype, 'checkJob', handler);
Injectable()(Shop);

const file = new URL('./work.mjs', import.meta.url);
const pool = DasModule.registerPool({ file, module: WorkerModule, providers: [Rows], sandbox: true, env: [] });
class AppModule {}
Module({ imports: [DasModule.forRoot({ autoStart: false }), pool], providers: [Shop] })(AppModule);

const app = await NestFactory.createApplicationContext(AppModule, { logger: false });
const shop = app.get(Shop);
const pending = new Set();
let isWorking = false;

function begin(request) {
  if (!isWorking || pending.size >= pendingMax) return;
  const done = request().catch((error) => report({ error: String(error) }));
  pending.add(done);
  void done.then(() => pending.delete(done));
}

setInterval(() => begin(() => shop.submitJob()), jobEveryMs);
setInterval(() => begin(() => shop.call()), callEveryMs);
createInterface(process.stdin).on('line', (line) => (isWorking = line === 'work'));
process.once('SIGTERM', async () => {
  isWorking = false;
  await Promise.all(pending);
  await app.close();
  process.exit();
});
