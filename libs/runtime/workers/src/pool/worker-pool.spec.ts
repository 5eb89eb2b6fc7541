// @tier ci
import { readFileSync } from 'node:fs';
import process from 'node:process';
import { NotStartedError } from '@das/sandbox';
import { isRunning, until } from '@das/testing';
import { WorkerExitedError } from '../ports/errors.js';
import { type LaunchMode, workerBench } from '../testing/worker-bench.js';
import { testWorkerPool } from '../testing/contract/worker-pool.contract.js';

const readParent = (pid: number): number =>
  Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);

describe('a pool whose fork server is killed', () => {
  it.each<LaunchMode>(['fork', 'bwrap'])('loses its workers, and starts others immediately: %s', async (how) => {
    const bench = await workerBench({ slots: 1, how });
    try {
      const worker = await bench.pool.acquire({ job: 'a', generation: 1 });
      await until(() => bench.pool.size === 2);
      process.kill(readParent(worker.process.pid), 'SIGKILL');
      expect(await worker.gone).toEqual({ code: null, signal: 'SIGKILL' });
      const next = await bench.pool.acquire({ job: 'a', generation: 1 });
      // A worker can fail if it was still being started when the test killed the fork server. That error is expected.
      const faults = bench.faults.filter(
        (fault) => !(fault instanceof NotStartedError && fault.cause instanceof WorkerExitedError),
      );
      expect({ alive: next.alive, faults }).toEqual({ alive: true, faults: [] });
      // The sandbox init exits only after the kernel has killed all processes of its namespace.
      await until(() => !isRunning(worker.process.pid));
    } finally {
      await bench.close();
    }
  });
});

describe('the worker pool (bwrap)', () => testWorkerPool('bwrap'));
