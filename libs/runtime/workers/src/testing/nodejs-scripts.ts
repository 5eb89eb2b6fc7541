import type { RuntimeScripts } from './runtime-scripts.js';

/** The scripts for the contract tests that every runtime passes, written in JavaScript. Some are CommonJS, and some are ES modules. */
export const nodeScripts: RuntimeScripts = {
  language: 'javascript',
  filename: 'job.js',
  memoryWords: 'allocation failed',
  refusedLocks: [
    "Cannot find module 'das'",
    "Cannot find module 'das'",
    'already',
    'a name must have',
    'wait must be a number of seconds',
    'imported',
  ],
  raisingLine: "throw new RangeError('bad item')",
  identity: `
export const map = (item) => item;
export function gather(results) {
  if (results.length !== [...results].length) throw new Error('another length');
  return results;
}
export const main = (params) => params;
`,
  prints: `
exports.map = (item) => {
  console.log('says äöü', item);
  return 0;
};
`,
  raisesAt3: `
export function map(item) {
  if (item === 3) throw new RangeError('bad item');
  return item;
}
`,
  raises: 'module.exports = { map(item) { throw new Error(item); } };\n',
  choosesRetries: `
import das from 'das';
export function map(item) {
  if (item === 0) throw new das.Fail('no such customer');
  throw new das.Retry('rate limit', item === 1 ? { after: 30 } : {});
}
`,
  oddResults: `
export default {
  map(item) {
    if (item === 0) return { x: NaN };
    if (item === 1) return new Set([1, 2]);
    if (item === 2) {
      let deep = [null];
      for (let i = 0; i < 100_000; i += 1) deep = [deep];
      return deep;
    }
    if (item === 3) return '\\ud800';
    if (item === 4) return 'x'.repeat(17 * 1024 * 1024);
    return 'y'.repeat(2 * 1024 * 1024);
  },
};
`,
  generator: 'export function* map(item) { for (let i = 0; i < item; i += 1) yield i; }\n',
  asynchronous: `
import { setTimeout as sleep } from 'node:timers/promises';
export async function map(item) {
  await sleep(0);
  return item * 2;
}
`,
  closesStdout: `
const { closeSync } = require('node:fs');
exports.map = (item) => {
  if (item === 0) closeSync(1);
  process.stderr.end();
  console.log('this output is lost');
  return item;
};
`,
  forks: `
import { spawn } from 'node:child_process';
export function map(item) {
  if (item === 1) {
    spawn('sleep', ['1000']);
    spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'inherit' });
  }
  return item;
}
`,
  ignoresTerm: `
process.on('SIGTERM', () => {});
export function map() {
  for (;;);
}
`,
  endsWhenCancelled: `
import das from 'das';
export function map() {
  while (!das.cancelled()) das.progress();
  process.reallyExit(7);
}
`,
  getsTerm: `
import das from 'das';
export async function map() {
  await new Promise((resolve) => process.once('SIGTERM', resolve).kill(process.pid));
  return das.cancelled() || das.signal.aborted;
}
`,
  floods: `
export function map(item) {
  for (let i = 0; i < 1000; i += 1) console.log('x'.repeat(8000));
  return item;
}
`,
  exitsAt3: `
const sleep = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
exports.map = (item) => {
  sleep(60);
  if (item === 3) process.reallyExit(3);
  return item;
};
`,
  endsAtExitRequest: true,
  asksToExitAt3: `
exports.map = (item) => {
  if (item === 3) process.exit(3);
  return item;
};
`,
  allocatesAt3: `
export function map(item) {
  if (item === 3) return new ArrayBuffer(2 ** 52).byteLength;
  return item;
}
`,
  reportsProgress: `
import { progress } from 'das';
export async function map() {
  for (;;) {
    progress(0.5);
    await new Promise(setImmediate);
  }
}
`,
  failsImport: "const x = 1;\nthrow new Error('no such thing');\n",
  splits: `
export function* split(params) {
  for (let i = 0; i < params.count; i += 1) yield { n: i === 0 ? 0 : i * params.sign };
}
`,
  splitsSlowly: `
import das from 'das';
export async function* split() {
  yield 1;
  await das.lock('stock', {}, () => undefined);
  yield 2;
}
`,
  splitsWrongly: `
export const split = ({ kind }) => ({ text: 'abc', bytes: Buffer.from('abc'), mapping: { a: 1 } })[kind];
`,
  wordCount: `
const sum = (values) => values.reduce((a, b) => { if (typeof b !== 'number') throw new TypeError('no number'); return a + b; }, 0);
export function* map(text) {
  for (const word of text.split(' ')) yield [word, 1];
}
export const combine = (key, values) => sum(values);
export const reduce = (key, values) => sum(values);
`,
  combineAsksToExit: `
export const map = (item) => [[item, 1]];
export const combine = () => process.exit(3);
export const reduce = (key, values) => values.length;
`,
  keyed: `
export const map = (item) => [[item, 1]];
export const reduce = (key, values) => values.length;
`,
  wordKeys: `
export const map = (text) => text.split(' ').map((word) => [word, 1]);
export const reduce = async (key, values) => values.length;
export async function* gather(results) {
  for (const { key } of results) yield key;
}
`,
  locks: `
import das from 'das';
export const map = () => das.lock('stock', { ttl: 5, wait: 7 }, (lock) => lock.fence);
export async function main() {
  const lock = await das.lock('stock');
  try {
    await lock.renew(9);
    return lock.fence;
  } finally {
    lock.release();
  }
}
`,
  endsItsWait: `
import das from 'das';
export async function map(item) {
  const ending = new AbortController();
  if (item === 0) setTimeout(() => ending.abort('enough'), 50);
  try {
    return await das.lock('stock', { signal: ending.signal }, (lock) => lock.fence);
  } catch (thrown) {
    if (thrown === 'enough') return thrown;
    throw thrown;
  }
}
`,
  wrongLocks: `
import das from 'das';
import { execFileSync } from 'node:child_process';
import { Worker } from 'node:worker_threads';
const told = (act) => act().then(() => 'had', (thrown) => thrown.name + ': ' + thrown.message);
const take = (name = 'stock', more = {}) => das.lock(name, more, () => undefined);
const imported = await told(take);
const elsewhere = () => new Promise((resolve) => new Worker("require('das')", { eval: true, stderr: true }).once('error', (fault) => resolve(fault.message)));
function child() {
  try {
    return execFileSync(process.execPath, ['-e', "require('das')"], { encoding: 'utf8', stdio: 'pipe' });
  } catch (fault) {
    return fault.message;
  }
}
const twice = () => das.lock('stock', {}, () => told(take));
const ways = [elsewhere, child, twice, () => told(() => take('a b')), () => told(() => take('stock', { wait: -1 })), () => imported];
export const map = (item) => ways[item]();
`,
  brokenSyntax: 'export function map(item) {\n  return (;\n}\n',
  computesParams: `
export const map = (item) => item;
export const PARAMS = { n: 'abc'.length };
`,
  definesTwo: `
console.log('this must not run');
import { reduce } from 'node:process';
export async function map(item) { return item; }
const gather = console.log;
export const PARAMS = { rate: { default: -0.5 }, 'names': ['a'] };
export { gather };
function main() {}
export const split = 'train';
const combine = [map];
export { combine };
export default { reduce: null, main: -1, combine };
`,
};

/** The scripts for the contract tests in TypeScript. Each contains types, so that it cannot run as JavaScript. */
export const typedScripts: RuntimeScripts = {
  ...nodeScripts,
  filename: 'job.ts',
  ...Object.fromEntries(
    Object.entries(nodeScripts)
      .filter(
        ([name, text]) =>
          typeof text === 'string' && !['language', 'filename', 'memoryWords', 'raisingLine'].includes(name),
      )
      .map(([name, text]) => [
        name,
        `${String(text)}interface Typed<T> { readonly value: T }\nconst typed = (value: unknown): Typed<unknown> => ({ value }) as Typed<unknown>;\n`,
      ]),
  ),
};
