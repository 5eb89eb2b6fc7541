/* The exports that are the same in Node.js and in browsers. */
export { NoClusterError, ProblemError } from '@das/api-client';
export type { JobOptions, JobView, Problem } from '@das/contracts';
export { Das } from './das.js';
export type { EndedJob, EndedJobView, EndedJobs, EndedJobsOptions } from './ended-jobs.js';
export { CallError, ItemError, JobError, QueueFullError, WorkspaceError } from './errors.js';
export { Fail } from './fail.js';
export { Job } from './job.js';
export { type ClassOptions, registerClass } from './pool/classes.js';
export { type ContextHook, registerContext } from './pool/contexts.js';
export { FunctionPool, Pool } from './pool/pool.js';
export { Retry, type RetryErrorOptions } from './retry.js';
export type * from './types.js';
export { isRepeat } from './is-repeat.js';
