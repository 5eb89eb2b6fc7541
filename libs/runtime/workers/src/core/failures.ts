import {
  type Failure,
  type ItemEnding,
  type ItemFailure,
  type PartKind,
  type Annotation,
  nameItem,
  annotateOption,
} from '@das/contracts';
import { type EffectiveLimits, type LimitKind, type LimitMessage, formatSeconds } from './effective-limits.js';
import type { Exit } from '@das/sandbox';

/**
 * Returns the exit status that is reported for a worker that sent an invalid frame. Such a worker is killed: the script itself has possibly
 * written the frame to the channel, so later frames cannot be trusted.
 */
export const createProtocolViolation = (reason: string): Exit => ({
  code: null,
  signal: `protocol fault: ${reason.slice(0, faultChars)}`,
  isProtocolViolation: true,
});
const faultChars = 200;

/** The error codes that a worker may send, for failures other than exceptions of the script. */
export const scriptFailureCodes = [
  'COMMAND_FAILED',
  'COMMAND_INVALID',
  'COMMAND_NOT_RUN',
  'ITEM_LIMIT',
  'ITEM_TIMEOUT',
  'ITEM_INTERRUPTED',
  'OUTPUT_SHARED',
] as const;
type ScriptFailureCode = (typeof scriptFailureCodes)[number];

/** A failure of one of the script's functions, in the form in which the runtime reports it. */
export interface ScriptFailure {
  /**
   * The error code. Omitted for an exception and for a failed import, because {@link createScriptFailure} or {@link createImportFailure} adds it later.
   */
  readonly code?: ScriptFailureCode | undefined;
  readonly message: string;
  readonly traceback?: string | undefined;
  readonly thrown?: Failure['thrown'];
  readonly hint?: string | undefined;
  readonly itemText?: string | undefined;
  readonly limit?: Failure['limit'];
  /**
   * True if a process of the script failed for an unknown reason. The reason may be a limit of its cgroup. The worker cannot check this,
   * but the executor can.
   */
  readonly unexplained?: boolean | undefined;
  /** True if the worker has run out of memory, disk space or processes. Earlier items can have used them up. */
  readonly isExhausted?: boolean | undefined;
  /** True if the worker no longer waits for the item, but cannot stop its code. The item must not run again before the worker is killed. */
  readonly isGivenUp?: boolean | undefined;
  /** Set if the script has decided with `das.Fail` or `das.Retry` whether the item is tried again. `memory`: a child process was killed. */
  readonly retry?: ItemFailure['retry'];
  /** For an interrupted item: the steps that it has recorded, in Base64. */
  readonly pieces?: string | undefined;
  /** Set if the process of a command has ended by itself. */
  readonly ending?: ItemEnding | undefined;
}

/** Returns the annotation for a message that begins with its item. */
export const annotateItem = (item: number): Annotation => ({ code: 'item', quote: `${nameItem(item)}: ` });

/** Returns a message that begins with the item or step that has failed. */
const describeStep = (kind: PartKind, item: number, event: string): Pick<Failure, 'message' | 'annotations'> =>
  kind === 'map'
    ? { message: `${nameItem(item)}: ${event}`, annotations: [annotateItem(item)] }
    : { message: `${kind}: ${event}` };

/** Returns the failure of an item during which the worker exited or was killed by the system. */
export function createCrashFailure(kind: PartKind, item: number, exit: Exit): Failure {
  return {
    code: 'ITEM_CRASHED',
    ...describeStep(kind, item, describeExit(exit)),
    hint: getExitHint(exit),
  };
}

export function describeExit({ code, signal, isProtocolViolation }: Exit): string {
  if (signal === 'SIGKILL') return 'the worker process was killed by SIGKILL (out of memory?)';
  if (isProtocolViolation) return `the worker process was ended: ${signal}`;
  if (signal !== null) return `the worker process was killed by ${signal}`;
  return `the worker process ended with exit code ${code ?? '?'}`;
}

function getExitHint({ signal, isProtocolViolation }: Exit): string {
  if (signal === 'SIGKILL') return 'use less memory per item, or check the system log of the node';
  if (signal === 'SIGTERM') return 'another program, or the item itself, has stopped the worker';
  if (isProtocolViolation) return 'do not write to file descriptor 3: the worker uses it to communicate with the node';
  if (signal === null) return 'return from the function instead of ending the process';
  return 'a native extension may have failed';
}

/** The reason why a worker ended, as far as the executor knows it. */
export interface ExitCause {
  /** Set if the executor killed the worker: the limit that was exceeded, `stuck` if the worker made no progress, or `aborted`. */
  readonly ended?: 'stuck' | 'aborted' | LimitKind | undefined;
  /** A process of the worker was killed, because the worker exceeded its memory limit. */
  readonly memory: boolean;
  readonly timeoutMs: number | undefined;
}

/** Returns the failure of the item that a worker was processing when it ended. */
export function createExitFailure(
  kind: PartKind,
  item: number,
  exit: Exit,
  { ended, memory, timeoutMs }: ExitCause,
  words: EffectiveLimits['words'],
): Failure {
  if (ended === 'aborted') return createAbortFailure(item);
  if (ended === 'stuck') return createTimeoutFailure(kind, item, timeoutMs ?? 0);
  const limit = ended ?? (memory ? 'memory' : limitBySignal[exit.signal ?? '']);
  return limit === undefined ? createCrashFailure(kind, item, exit) : createLimitFailure(kind, item, words[limit]);
}
const limitBySignal: Readonly<Record<string, LimitKind>> = { SIGXCPU: 'cpu', SIGXFSZ: 'file' };

/** Returns the failure for an exceeded limit of the job. */
const createLimitFailure = (kind: PartKind, item: number, { message, ...advice }: LimitMessage): Failure => ({
  code: 'ITEM_LIMIT',
  ...describeStep(kind, item, message),
  ...advice,
});

/** Returns the failure of an item. If the worker has exceeded a limit of its cgroup, the failure names this limit. */
export function explainFailure(
  item: number,
  failure: ScriptFailure,
  limitHits: { readonly memory: boolean; readonly processes: boolean },
  words: EffectiveLimits['words'],
): Failure {
  const described = createScriptFailure(failure);
  const limit = limitHits.memory ? 'memory' : limitHits.processes ? 'processes' : undefined;
  if (limit === undefined) return described;
  const reason = createLimitFailure('map', item, words[limit]);
  return { ...described, ...reason, message: `${reason.message}: ${described.message}` };
}

/** Returns the failure of an attempt that made no progress until the job's timeout. */
export function createTimeoutFailure(kind: PartKind, item: number, timeoutMs: number): Failure {
  const excess = `no progress for ${formatSeconds(timeoutMs)}`;
  const { message, annotations = [] } = describeStep(kind, item, `${excess}; raise --set progress-timeout`);
  return {
    code: 'ITEM_TIMEOUT',
    message,
    annotations: [...annotations, annotateOption('timeoutMs', '--set progress-timeout')],
    limit: { option: 'timeoutMs', excess },
    hint: 'raise --set progress-timeout, or call das.progress() while a long item makes progress',
  };
}

/** Returns the failure of a script whose import exceeded the job's timeout. */
export function createImportTimeoutFailure(timeoutMs: number): Failure {
  const excess = `the script was not imported within ${formatSeconds(timeoutMs)}`;
  return {
    code: 'ITEM_TIMEOUT',
    message: `${excess}; raise --set progress-timeout`,
    limit: { option: 'timeoutMs', excess },
    hint: 'move work out of the top level of the script, into split or map',
  };
}

/** Returns the failure of an item that was stopped on request. It is never tried again. */
export const createAbortFailure = (item: number): Failure & { readonly retry: false } => ({
  code: 'ITEM_ABORTED',
  ...describeStep('map', item, 'its client has aborted it'),
  retry: false,
});

/** Returns the failure of an item whose function raised an exception or returned a result that cannot be sent. */
export const createScriptFailure = (failure: ScriptFailure): Failure => withCode('ITEM_RAISED', failure);
/** Returns the failure of a script that cannot be imported. The import would fail on every node. */
export const createImportFailure = (failure: ScriptFailure): Failure => withCode('SCRIPT_IMPORT', failure);

const withCode = (
  otherwise: string,
  { code, message, traceback, thrown, hint, itemText, limit }: ScriptFailure,
): Failure => ({
  code: code ?? otherwise,
  message,
  ...(traceback === undefined ? {} : { traceback }),
  ...(thrown === undefined ? {} : { thrown }),
  ...(hint === undefined ? {} : { hint }),
  ...(itemText === undefined ? {} : { itemText }),
  ...(limit === undefined ? {} : { limit }),
});
