import { NoClusterError, ProblemError, hasCode } from '@das/api-client';

/** Only a refusal of the request itself proves that no try of it has created a job. */
const isUncertain = (thrown: unknown): thrown is NoClusterError | ProblemError =>
  thrown instanceof NoClusterError ||
  (thrown instanceof ProblemError && thrown.status >= 500) ||
  hasCode(thrown, 'IDEMPOTENCY_KEY_IN_USE');

/** Returns the error of a submission. If the job may exist, the error says so, and has the key with which a repeat finds that job. */
export function markUncertain(thrown: unknown, key: string): unknown {
  if (!isUncertain(thrown)) return thrown;
  const message = `${thrown.message}\nhint: the job may exist. To submit it only once, repeat the submission with the idempotencyKey of this error, ${key}`;
  const stack = thrown.stack?.replace(thrown.message, () => message);
  return Object.assign(thrown, { message, stack, idempotencyKey: key });
}
