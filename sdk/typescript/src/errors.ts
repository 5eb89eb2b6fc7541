import type { Failure } from '@das/contracts';
import { describeWithCauses } from './hints.js';
import { createError, readThrown } from './pool/error-values.js';

/** Code failed on a node. The message ends with the hint, because that is all that an uncaught error shows. */
abstract class RemoteError extends Error {
  /** A stable code, such as `ITEM_RAISED`. */
  readonly code: string;
  /** The stack of the error on the node. */
  readonly traceback: string | undefined;
  /** What to do next. */
  readonly hint: string | undefined;

  constructor(subject: string, failure: Failure, options = toErrorOptions(failure)) {
    const { code, traceback, hint } = failure;
    super(`${subject}: ${describeWithCauses(failure)}${hint === undefined ? '' : `\nhint: ${hint}`}`, options);
    this.code = code;
    this.traceback = traceback;
    this.hint = hint;
  }
}

/**
 * An item failed after its last retry, or could not be sent. `index` is its position in the input, from 0. If the code has thrown an error,
 * `cause` is that error, with the stack of the worker.
 */
export class ItemError extends RemoteError {
  override readonly name = 'ItemError';

  constructor(
    readonly index: number,
    failure: Failure,
    options?: ErrorOptions,
  ) {
    super(`item ${index + 1} failed`, failure, options);
  }

  /** Creates the error for an item of a pool. @internal */
  static fromThrown(index: number, cause: unknown): ItemError {
    const { name, message, stack } = readThrown(cause);
    const code = cause instanceof RemoteError ? cause.code : 'ITEM_RAISED';
    return new ItemError(index, { code, message: `${name}: ${message}`, traceback: stack }, { cause });
  }
}

/** A job keeps the text of an error, such as `TypeError: x is not a function`, its stack, its code and its causes. */
function toErrorOptions({ code, message, traceback, thrown = [] }: Failure): ErrorOptions {
  if (!code.endsWith('_RAISED') || !errorText.test(message)) return {};
  const [own, ...causes] = thrown;
  const ofCause = causes.reduceRight<ErrorOptions>((options, cause) => ({ cause: reviveError(cause, options) }), {});
  return { cause: Object.assign(reviveError({ ...own, message }, ofCause), { stack: traceback ?? message }) };
}

const errorText = /^([\w$.]+)(?:: (.*))?$/s;

function reviveError({ message, code }: NonNullable<Failure['thrown']>[number], options: ErrorOptions): Error {
  const [, name = 'Error', text = ''] = errorText.exec(message) ?? ['', undefined, message];
  return Object.assign(createError(name), { name, message: text, stack: message }, code && { code }, options);
}

/** A call of a pool has no outcome, because its worker has crashed or has exceeded a limit. */
export class CallError extends RemoteError {
  override readonly name = 'CallError';

  constructor(call: string, failure: Failure) {
    super(`the call of ${call} failed`, failure);
  }
}

/** A pool has refused a call, because too many others are unsettled. The call has not run. */
export class QueueFullError extends Error {
  override readonly name = 'QueueFullError';

  constructor(content: string) {
    super(`the pool already has ${content}; wait for some of them, or use \`map\`, which reads its input slowly`);
  }
}

/** A job failed, was cancelled, or is paused because its client has ended. `job` is its ID. */
export class JobError extends RemoteError {
  override readonly name = 'JobError';

  constructor(
    readonly job: string,
    readonly state: 'failed' | 'cancelled' | 'paused',
    failure: Failure = { code: 'JOB_CANCELLED', message: 'no reason was given' },
  ) {
    super(`job ${job} ${{ failed: 'failed', cancelled: 'was cancelled', paused: 'is paused' }[state]}`, failure);
  }
}

/** The code cannot run with the files and the rights of this program. Nothing has run. */
export class WorkspaceError extends Error {
  override readonly name = 'WorkspaceError';

  constructor(
    reason: string,
    readonly hint = 'pass the option sandbox: true, which sends the code with its imports to a sandbox on the nodes',
  ) {
    super(`the code cannot run with the files of this program: ${reason}\nhint: ${hint}`);
  }
}
