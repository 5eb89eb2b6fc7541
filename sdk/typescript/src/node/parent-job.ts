import { type Origin, originSchema } from '@das/contracts';
import { workerKey } from '../is-repeat.js';
import type { Env } from './discovery.js';

/** The job whose item starts another job. That item lends its slot to the new job (ADR 4). */
export interface ParentJob {
  /** The option `origin` of the new job. It is absent outside a worker. */
  readonly options: { readonly origin?: Origin };
  /** Returns whether this process is a shared worker that has moved on to another job. */
  readonly hasChanged: () => boolean;
}

/** Returns the job whose item runs this code now. The threads and child processes of a workspace job find it in their `variables`. */
export function findParentJob(variables: Env): ParentJob {
  const worker = Reflect.get(globalThis, workerKey) as { readonly job: string; readonly node: string } | undefined;
  const { job, node } = worker ?? { job: variables['DAS_JOB'], node: variables['DAS_NODE'] };
  const parent = originSchema.shape.parent.safeParse({ job, node }).data;
  return {
    options: parent === undefined ? {} : { origin: { client: '', sources: [], parent } },
    hasChanged: () => worker !== undefined && worker.job !== job,
  };
}
