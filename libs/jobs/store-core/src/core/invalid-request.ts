import type { CommitRequest } from '@das/contracts';
import { DasError } from '@das/kernel';

/** Thrown if a request breaks a rule of the store. Nothing has changed, and the same request will fail again. */
export class InvalidRequestError extends DasError {
  readonly code = 'REQUEST_INVALID';
  readonly retryable = false;
  constructor(
    readonly field: string,
    readonly expected: string,
  ) {
    super(`${field}: expected ${expected}`);
  }
}

export const createRequestError = (field: string, expected: string): InvalidRequestError =>
  new InvalidRequestError(field, expected);

/** Thrown if a node commits the attempt of another node. Nothing has changed. */
export class ForeignAttemptError extends DasError {
  readonly code = 'NOT_YOUR_ATTEMPT';
  readonly retryable = false;
  constructor({ node, attempt: { job, part, attempt } }: CommitRequest) {
    super(`attempt ${attempt} of ${part} of job ${job} was not assigned to ${node}`, {
      hint: 'the credential of this node may be stolen; remove the node with `das node remove`',
    });
  }
}
