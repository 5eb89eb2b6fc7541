import type { ScriptJob } from '../ports/script.js';
import type { CommandSpec, ResourceLimits } from '@das/contracts';
import { testNodeLimits } from '@das/sandbox/testing';
import { combineLimits } from '../core/effective-limits.js';
import type { PooledWorker } from '../pool/pooled-worker.js';
import { type ReceivedOutput, mapRange, runPart } from './runtime-parts.js';
import { type LaunchMode, workerBench } from './worker-bench.js';

/** Runs jobs, each with six items, its own limits and a new worker. */
export interface Limited {
  /** Runs the items 0 to 5 of a new job. */
  ran(text: string, limits: ResourceLimits, command?: CommandSpec): Promise<ReceivedOutput>;
  /** The worker of the last job that ran. */
  readonly last: PooledWorker;
  close(): Promise<void>;
}

export async function startLimitedWorker(how: LaunchMode): Promise<Limited> {
  const bench = await workerBench({ how });
  let jobs = 0;
  let last: PooledWorker | undefined;
  return {
    get last() {
      if (last === undefined) throw new Error('nothing has run yet');
      return last;
    },
    close: () => bench.close(),
    ran: async (text, resources, command) => {
      last = await bench.pool.acquire({ job: `job-${(jobs += 1)}`, generation: 1 });
      const limits = combineLimits(resources, testNodeLimits);
      await last.limit(limits);
      const language = command === undefined ? 'python' : 'command';
      const job: ScriptJob = { job: 'j', node: 'n', language, filename: 'job.py', text, params: {}, limits, command };
      const failure = await last.runtime.load(job);
      if (failure !== undefined) throw new Error(failure.message);
      return runPart(last.runtime, mapRange(0, 6));
    },
  };
}

/** Returns a Python script that returns every item, and executes the statement `act` at item 3. */
export const at3 = (act: string): string =>
  `import os, subprocess, threading, time\ndef map(item):\n    if item == 3: ${act}\n    return item\n`;
/** Returns a command that writes every item, and executes the shell text `act` at item 3. */
export const shellAt3 = (act: string): string => `while read x; do if [ $x = 3 ]; then ${act}; fi; echo $x; done`;
export const plainCommand: CommandSpec = { run: 'shell', words: [], perItem: false, items: 'text', results: 'text' };
