import { type AbandonedAttempt, type ErrorCode, type Failure, Fault, describePart, limits } from '@das/contracts';
import { NodeIncompatibleError, missingEnvironmentCode } from '@das/workers';

/**
 * Error codes for problems that a retry cannot solve on any node. The part then fails. JOB_NOT_FOUND and JOB_ENDED are not in this set,
 * because a part of a job that no longer runs need not fail.
 */
const permanentCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'PAYLOAD_TOO_LARGE',
  'REQUEST_INVALID',
  'INTERNAL',
  'NOT_FOUND',
  'CODE_NOT_FOUND',
  'CODE_CORRUPT',
  'CODE_INVALID',
  'REQUIREMENTS_UNAVAILABLE',
  missingEnvironmentCode,
]);
const endedCodes: ReadonlySet<ErrorCode> = new Set(['JOB_NOT_FOUND', 'JOB_ENDED']);

export const isPermanent = (error: unknown): error is Fault => error instanceof Fault && permanentCodes.has(error.code);
export const isJobEndedFault = (error: unknown): boolean => error instanceof Fault && endedCodes.has(error.code);

/** Remote execution always begins with the first of these refusals. A question to the submitter is no fault either. */
export const isExpectedRefusal = (error: unknown): boolean =>
  error instanceof NodeIncompatibleError && ['REMOTE_NEEDED', 'ACCESS_PENDING'].includes(error.failure);

/**
 * Returns the reason why this node cannot run the job, as a property for the report to the leader. Returns an empty object for any error
 * that is not a NodeIncompatibleError.
 */
export function toIncompatibility(error: unknown): Pick<AbandonedAttempt, 'incompatible' | 'refusal' | 'quietExit'> {
  if (!(error instanceof NodeIncompatibleError)) return {};
  const { failure: code, hint, failed, topic, annotations } = error;
  const message = (failed ?? error).message.slice(0, limits.messageChars);
  const { item, exitCode } = failed ?? {};
  return {
    incompatible: { code, message, hint, ...(item !== undefined && { item }), ...(annotations && { annotations }) },
    ...(topic && { refusal: topic }),
    ...(item !== undefined && exitCode !== undefined && { quietExit: { item, exitCode } }),
  };
}

/** Converts a permanent refusal by the store to the failure of the part. The job then fails too. */
export const createRefusalFailure = (part: string, { code, message, hint }: Fault): Failure => ({
  code,
  message: `${describePart(part)}: ${message}`.slice(0, limits.messageChars),
  hint: hint ?? (code === 'PAYLOAD_TOO_LARGE' ? smaller : lookAtLogs),
});
const smaller = 'return less per item, or lower --set items-per-part';
const lookAtLogs = 'check the logs of the node and of its results-store, then run the job again';
