/* The replies of a cluster, imitated for the jobs that run in the process of a test. */
import { ProblemError } from '@das/api-client';
import { type ErrorCode, type Failure, type JobView, errorCodes } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { isError } from '../../pool/error-values.js';

/** The fields that are the same for each running local job. */
export const localFields = {
  state: 'running',
  generation: 1,
  contact: 'local' as JobView['contact'],
  functions: { split: false, map: true, combine: false, reduce: false, gather: false, main: false },
  openParts: 0,
} as const satisfies Partial<JobView>;

export const createProblem = (code: ErrorCode, detail: string): ProblemError =>
  new ProblemError({ ...errorCodes[code], type: `urn:das-node:error:${code}`, code, detail });

/** As in the cluster, only the text of the error remains. */
export function describeFailure(thrown: unknown, item: number): Failure {
  if (!isError(thrown)) return { code: 'ITEM_RAISED', message: getErrorMessage(thrown), item };
  return { code: 'ITEM_RAISED', message: `${thrown.name}: ${thrown.message}`, traceback: thrown.stack, item };
}
