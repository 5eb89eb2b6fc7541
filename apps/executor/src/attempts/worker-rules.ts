import { countUsedRetries, getOpenInput } from '@das/contracts';
import type { WorkerSetup } from '@das/environments';
import { type LanguageBinding, type ScriptFailure, sharedIdleMs } from '@das/workers';
import type { AttemptTask } from './parts/part-context.js';
import type { WorkerLogs } from './worker-logs.js';

/** Returns the request for a worker of an attempt. */
export const toBinding = (
  { spec, assignment }: Pick<AttemptTask, 'spec' | 'assignment'>,
  setup: WorkerSetup,
  logs: WorkerLogs,
): LanguageBinding => ({
  ...setup.binding,
  language: spec.language,
  job: assignment.job,
  generation: assignment.generation,
  python: spec.options.python,
  gpus: spec.options.gpus,
  owner: spec.owner,
  keepMs: spec.workerKey === undefined ? getOpenInput(spec)?.idleMs : sharedIdleMs,
  // Only a failure in a reused worker causes a try beyond the retries of the job.
  needsNewWorker: countUsedRetries(assignment) > spec.options.retries,
  onRestarts: (cause) => logs.warnOfRestarts(assignment.job, cause),
  // The worker of an attempt without a slot is as large as any other.
  share: Math.min(1, assignment.slots || 1),
});

/** Returns whether a failure keeps other jobs from using its worker. */
export const isExceeded = ({ code, isExhausted }: ScriptFailure): boolean =>
  code === 'ITEM_LIMIT' || code === 'ITEM_TIMEOUT' || isExhausted === true;
