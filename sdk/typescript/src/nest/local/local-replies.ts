/* The replies of a cluster, imitated for the jobs that run in the process of a test. */
import { ProblemError } from '@das/api-client';
import {
  type ErrorCode,
  type Failure,
  type Fault,
  type JobView,
  type Problem,
  errorCodes,
  limits,
} from '@das/contracts';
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

export const createProblem = (code: ErrorCode, detail: string, more?: Pick<Problem, 'field' | 'hint'>): ProblemError =>
  new ProblemError({ ...errorCodes[code], type: `urn:das-node:error:${code}`, code, detail, ...more });

export const toProblemError = ({ code, message, details: { field, hint } }: Fault): ProblemError =>
  createProblem(code, message, { field, hint });

/** As in the cluster, only the text, the code and the causes of the error remain. */
export function describeFailure(thrown: unknown, item: number): Failure {
  if (!isError(thrown)) return { code: 'ITEM_RAISED', message: getErrorMessage(thrown), item };
  return {
    code: 'ITEM_RAISED',
    message: `${thrown.name}: ${thrown.message}`,
    traceback: thrown.stack,
    thrown: listChain(thrown),
    item,
  };
}

function listChain(
  error: Error & { code?: unknown },
  left: number = limits.thrownErrorsMax,
): NonNullable<Failure['thrown']> {
  const { name, message, code, cause } = error;
  const hasCode = typeof code === 'string' || typeof code === 'number';
  const own = { message: `${name}: ${message}`, ...(hasCode && { code: String(code) }) };
  return isError(cause) && left > 1 ? [own, ...listChain(cause, left - 1)] : [own];
}
