// `node interfaces.mjs SECONDS BYTES` prints the jobs per second of each interface. Each job returns the length of its item, which is checked.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { parseEnv, promisify } from 'node:util';
import { connect } from '@das-node/client';
import { DasModule, OnJobEnded } from '@das-node/client/nest';
import { connect as connectNats } from '@nats-io/transport-node';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';

const [seconds, bytes] = process.argv.slice(2).map(Number);
const callers = 50;
const itemsPerSlot = 50;
const item = 'x'.repeat(bytes);
const execute = async (program, ...args) => (await promisify(execFile)(program, args)).stdout;
const {
  DAS_URL,
  DAS_TOKEN: token,
  NATS_URL,
} = parseEnv(await execute('sh', '-c', 'eval "$(das env)" && env | grep -E "^(DAS_URL|DAS_TOKEN|NATS_URL)="'));
const code = { filename: 'length.py', text: readFileSync('length.py', 'utf8') };
const submission = JSON.stringify({ code, input: { items: [item] }, shareWorkers: true, itemsPerSlot });

async function openPool() {
  const das = await connect();
  const pool = das.pool(new URL('./task.mjs', import.meta.url), { sandbox: true, env: [], itemsPerSlot });
  return { submit: () => pool.submit('measure', [item]), close: () => das.close() };
}

/** The handler of a group gets each job. It runs for one job at a time, and its position is stored after each. */
async function openNest() {
  const waiting = new Map();
  const getWait = (id) => waiting.getOrInsertComputed(id, () => Promise.withResolvers());
  class Handler {
    handle({ id, state }) {
      getWait(id).resolve(state);
    }
  }
  const method = Object.getOwnPropertyDescriptor(Handler.prototype, 'handle');
  OnJobEnded({ group: `bench-${bytes}` })(Handler.prototype, 'handle', method);
  class App {}
  Module({ imports: [DasModule.forRoot()], providers: [Handler] })(App);
  const app = await NestFactory.createApplicationContext(App, { logger: false });
  const { submit, close } = await openPool();
  const run = async () => ((await getWait((await submit()).id).promise) === 'succeeded' ? bytes : undefined);
  return { run, close: () => Promise.all([app.close(), close()]) };
}

const interfaces = {
  async TypeScript() {
    const { submit, close } = await openPool();
    return { run: async () => (await Array.fromAsync((await submit()).results()))[0], close };
  },
  NestJS: openNest,
  REST() {
    const agent = new Agent({ keepAlive: true });
    const options = { agent, method: 'POST', headers: { authorization: `Bearer ${token}` } };
    const url = `${DAS_URL.split(',')[0]}/v1/jobs?wait=60s&results=1`;
    const post = () => new Promise((done, fail) => request(url, options, done).on('error', fail).end(submission));
    return { run: async () => Number(await text(await post())), close: () => agent.destroy() };
  },
  async NATS() {
    const nats = await connectNats({ servers: NATS_URL.split(','), token });
    const ask = (what, body) => nats.request(`das.v1.jobs.${what}.bench`, body, { timeout: 70_000 });
    const run = async () => {
      const { id } = (await ask('submit', submission)).json();
      return (await ask('results', JSON.stringify({ job: id, waitMs: 60_000 }))).json();
    };
    return { run, close: () => nats.close() };
  },
  CLI() {
    writeFileSync('item.json', JSON.stringify([item]));
    const flags = ['--sandbox', '--set', 'share-workers', `--items-per-slot=${itemsPerSlot}`, '--input', 'item.json'];
    // Each caller is a process that needs a whole core.
    return {
      callers: 2,
      run: async () => Number(await execute('das', 'run', 'length.py', ...flags)),
      close: () => undefined,
    };
  },
};

/** Returns the jobs per second. */
async function measure(opened) {
  const startedAt = performance.now();
  let jobs = 0;
  const call = async () => {
    for (; performance.now() - startedAt < seconds * 1_000; jobs++) assert.equal(await opened.run(), bytes);
  };
  await Promise.all(Array.from({ length: opened.callers ?? callers }, call));
  return Math.round((jobs * 1_000) / (performance.now() - startedAt));
}

// The first measurement starts the workers, and lets Node.js compile the code.
for (const [name, open] of Object.entries(interfaces)) {
  const opened = await open();
  await measure(opened);
  console.log(JSON.stringify({ name, rate: await measure(opened) }));
  await opened.close();
}
const rate = Number(await execute('python3', '-B', 'call_from_python.py', ...[seconds, bytes, callers].map(String)));
console.log(JSON.stringify({ name: 'Python', rate }));
