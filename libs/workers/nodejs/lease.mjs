/**
 * Stops a hook (`on_success` or `on_failure`) if the executor no longer confirms that the hook may run. The worker measures the time, so a
 * hook also stops if the executor is suspended.
 */
import { Worker } from 'node:worker_threads';
import { confirmationsAt } from './state.mjs';

const lookMs = 100;

/** The code of a thread that checks for new confirmations. A separate thread is necessary, because the script can block the main thread. */
const watch = `
const { readSync } = require('node:fs');
const { workerData: { fd, at, leaseMs, lookMs, over } } = require('node:worker_threads');
const count = Buffer.alloc(8);
const confirmations = () => { readSync(fd, count, 0, 8, at); return count.readBigUInt64LE(); };
let seen = confirmations(), since = performance.now();
while (Atomics.wait(over, 0, 0, Math.min(lookMs, leaseMs / 10)) === 'timed-out') {
  const now = confirmations();
  if (now !== seen) { seen = now; since = performance.now(); }
  else if (performance.now() - since > leaseMs) {
    process.kill(0, 'SIGKILL');
  }
}`;

/** Kills this process and its child processes if the executor sends no confirmation for `leaseMs`. */
export class Lease {
  #over = new Int32Array(new SharedArrayBuffer(4));
  #ended;

  constructor(state, leaseMs) {
    const workerData = { fd: state.fd, at: confirmationsAt, leaseMs, lookMs, over: this.#over };
    const thread = new Worker(watch, { eval: true, workerData, stdout: true, stderr: true });
    this.#ended = new Promise((resolve) => thread.once('exit', resolve));
  }

  async end() {
    Atomics.store(this.#over, 0, 1);
    Atomics.notify(this.#over, 0);
    await this.#ended;
  }
}

/** Kills the worker and the background processes that the script started, because their results are no longer needed. */
export function endGroup() {
  // Each launcher gives the worker its own process group.
  process.kill(0, 'SIGKILL');
  process.reallyExit(70);
}
