// @tier ci
import process from 'node:process';
import { type WorkerBench, workerBench } from '../testing/worker-bench.js';
import { NodeRuntime } from './nodejs-runtime.js';

let bench: WorkerBench;
beforeEach(async () => {
  bench = await workerBench({ runtime: new NodeRuntime(process.execPath) });
});
afterEach(() => bench?.close());

/** Loads a script whose event loop never becomes empty, stops its idle worker, and returns what it has printed. */
async function stopWorker(handlers: string, stop: () => unknown = () => bench.pool.endJob('j')): Promise<string> {
  const text = `const { setTimeout: sleep } = require('node:timers/promises');
const open = setInterval(() => {}, 1000);
process.on('exit', () => console.log('exit'));
${handlers}`;
  const worker = await bench.pool.acquire({ job: 'j', generation: 1 });
  let prints = '';
  worker.onPrint = (_stream, printed) => (prints += printed);
  const script = { language: 'javascript', filename: 'job.js', text, job: 'j', node: 'n', params: {} } as const;
  expect(await worker.runtime.load(script)).toBeUndefined();
  bench.pool.release(worker);
  await stop();
  await worker.waitUntilDrained();
  return prints;
}

const flush = "process.on('beforeExit', async () => { await sleep(100); console.log('flushed'); });";

describe('a worker that is no longer needed', () => {
  it.each([
    ['the promise of a handler', flush],
    [
      'callbacks that a handler has started',
      `const print = () => console.log('flushed');
      process.once('beforeExit', () => void setTimeout(() => require('node:fs').stat('.', () => setTimeout(print, 50)), 50));`,
    ],
    [
      'the end of the event loop, if a promise never settles',
      "process.on('beforeExit', () => new Promise(() => { clearInterval(open); console.log('flushed'); }));",
    ],
  ])('waits for %s', async (_, handlers) => {
    expect(await stopWorker(handlers)).toBe('flushed\nexit\n');
  });

  it('finishes its handlers although its pool is closed', async () => {
    expect(await stopWorker(flush, () => bench.pool.close())).toBe('flushed\nexit\n');
  });

  it('reports a failed handler, and runs the others', async () => {
    const prints = await stopWorker(`process.on('beforeExit', async () => { throw new Error('full'); }); ${flush}`);
    expect(prints).toContain('an exit handler failed: Error: full');
    expect(prints).toContain('flushed\nexit\n');
  });

  it('prints a note if the time runs out', async () => {
    const prints = await stopWorker("process.on('beforeExit', () => sleep(1e6));");
    expect(prints).toContain('the handlers of beforeExit did not finish within 5 s');
  });
});
