import type { Failure } from '@das/contracts';

/** Code failed on a node. The message ends with the hint, because that is all that an uncaught error shows. */
abstract class RemoteError extends Error {
  /** A stable code, such as `ITEM_RAISED`. */
  readonly code: string;
  /** The stack of the error on the node. */
  readonly traceback: string | undefined;
  /** What to do next. */
  readonly hint: string | undefined;

  constructor(subject: string, { code, message, traceback, hint }: Failure) {
    super(`${subject}: ${message}${hint === undefined ? '' : `\nhint: ${hint}`}`);
    this.code = code;
    this.traceback = traceback;
    this.hint = hint;
  }
}

/** An item failed after its last retry, or could not be sent. `index` is its position in the input, from 0. */
export class ItemError extends RemoteError {
  override readonly name = 'ItemError';

  constructor(
    readonly index: number,
    failure: Failure,
  ) {
    super(`item ${index + 1} failed`, failure);
  }
}

/** A job failed or was cancelled. `job` is its ID. */
export class JobError extends RemoteError {
  override readonly name = 'JobError';

  constructor(
    readonly job: string,
    readonly state: 'failed' | 'cancelled',
    failure: Failure = { code: 'JOB_CANCELLED', message: 'cancelled by its owner' },
  ) {
    super(`job ${job} ${state === 'failed' ? 'failed' : 'was cancelled'}`, failure);
  }
}
