/** Describes a failure of a script: its message, the stack frames of the script, and the source line that failed. */
import { resolve } from 'node:path';
import { inspect } from 'node:util';
import { explainAddon } from './addons.mjs';
import { NotJson } from './encode.mjs';
import { retryWish } from './retrying.mjs';

export const messageChars = 2_000;
const tracebackChars = 7_800;
export const itemChars = 200;
const causesMax = 3;
const causeChars = 290;
const aggregatedMax = 8;
/** The script calls the module `waits`, so the frames below it still belong to the script. */
const ours = /[( ]das:(?!waits:)/;
const internal = /[( ](node|das):/;
const frame = /^ {4}at /;

/** The script called process.exit. */
export class ExitRequest extends Error {
  constructor(code) {
    super(`called process.exit(${code ?? ''})`);
    this.code = code;
  }
}

/** A promise can no longer settle after an uncaught error. `failure` describes that error, which itself could keep the promise reachable. */
export class Unfinished extends Error {
  constructor(failure) {
    super(failure.message);
    this.failure = failure;
  }
}

export const short = (text, chars) => (text.length <= chars ? text : `${text.slice(0, chars)}...`);

/** Replaces lone surrogates (halves of a UTF-16 pair), because UTF-8 cannot represent them. */
export const scrub = (text) => text.toWellFormed?.() ?? text;

function formatMessage(thrown) {
  try {
    if (thrown instanceof ExitRequest) return thrown.message;
    if (!(thrown instanceof Error) && !isError(thrown)) return `threw ${inspect(thrown, { depth: 2 })}`;
    const name = nameOf(thrown);
    const own = isSuppressing(thrown) ? formatMessage(thrown.error) : thrown.message;
    const message = own || listAggregated(thrown).join('; ');
    return message ? `${name}: ${message}` : name;
  } catch {
    return '(its message cannot be read)';
  }
}

/** If both a `using` block and its disposal fail, `error` is the error of the disposal, and `suppressed` that of the block. */
const isSuppressing = (thrown) => thrown?.name === 'SuppressedError' && 'suppressed' in thrown;
const findCause = (thrown) => (isSuppressing(thrown) ? thrown.suppressed : thrown?.cause);

/** The `AggregateError` of a connection to a name with several addresses has no message of its own. */
const listAggregated = ({ errors }) =>
  Array.isArray(errors)
    ? errors
        .slice(0, aggregatedMax)
        .filter(isError)
        .map(({ message }) => message)
    : [];

/** Returns the message and the code of an error and of its causes. */
function listChain(thrown, depth = 0) {
  const { code } = Object(thrown);
  const cause = findCause(thrown);
  const hasCode = typeof code === 'string' || typeof code === 'number';
  const own = {
    message: scrub(short(formatMessage(thrown), causeChars)),
    ...(hasCode && { code: scrub(String(code).slice(0, 80)) }),
  };
  return cause === undefined || depth === causesMax ? [own] : [own, ...listChain(cause, depth + 1)];
}

/** Returns whether a value is an error. Unlike `instanceof`, it also recognizes errors that were created in another context of V8. */
export const isError = (value) => Object.prototype.toString.call(value) === '[object Error]';

function nameOf(thrown) {
  const made = thrown.constructor?.name;
  return thrown.name === 'Error' && made ? made : String(thrown.name);
}

/** Returns the script's own stack frames, or undefined if the stack has none. */
function framesOf(thrown) {
  const lines = String(thrown?.stack ?? '')
    .split('\n')
    .filter((line) => frame.test(line));
  const end = lines.findIndex((line) => ours.test(line));
  const own = lines.slice(0, end < 0 ? undefined : end).filter((line) => !internal.test(line));
  return own.length === 0 ? undefined : own;
}

function tracebackOf(thrown, sources, depth = 0) {
  const frames = framesOf(thrown)?.map((line) => sources.shorten(line)) ?? [];
  // A cause is listed even without frames of the script. For example, only the cause of "fetch failed" names the reason.
  const inner = findCause(thrown);
  if (frames.length === 0 && depth === 0 && inner === undefined) return undefined;
  const shown = depth === 0 ? sources.excerpt(frames) : undefined;
  const text = [...(shown ? [shown] : []), formatMessage(thrown), ...frames].join('\n');
  const cause = inner !== undefined && depth < causesMax ? tracebackOf(inner, sources, depth + 1) : undefined;
  return cause === undefined ? text : `${text}\nCaused by: ${cause}`;
}

/** The error codes with which the system refuses disk space or memory. */
const exhaustionCodes = new Set(['ENOSPC', 'EDQUOT', 'EFBIG', 'ENOMEM', 'ERR_MEMORY_ALLOCATION_FAILED']);

/** `hint` is set if the working directory is read-only. */
export const readOnlyFolder = { hint: undefined };

/** A library can put the error of the system into its own. */
const isRefusedWrite = (text, path) =>
  /EACCES|Permission denied/.test(text) && (typeof path !== 'string' || resolve(path).startsWith(process.cwd()));

function hintOf(thrown) {
  const text = String(thrown?.message);
  if (readOnlyFolder.hint !== undefined && isRefusedWrite(text, thrown?.path)) return readOnlyFolder.hint;
  if (thrown instanceof RangeError && text.includes('call stack')) return 'nested too deeply';
  return explainAddon(thrown);
}

/**
 * Describes a thrown value. `sources`: the source texts of the script, from which the failing line is copied. `message`: if set, replaces
 * the message and the stack trace of the thrown value.
 */
export function describe(thrown, sources, message) {
  if (thrown instanceof Unfinished) return thrown.failure;
  const failure = { message: scrub(short(message ?? readable(thrown), messageChars)) };
  let traceback;
  let hint;
  try {
    traceback = message === undefined ? tracebackOf(thrown, sources) : undefined;
    const chain = message === undefined && isError(thrown) && !(thrown instanceof ExitRequest) ? listChain(thrown) : [];
    if (chain.length > 1 || chain[0]?.code !== undefined) failure.thrown = chain;
    hint = hintOf(thrown);
    if (exhaustionCodes.has(thrown?.code)) failure.isExhausted = true;
  } catch {
    // The value has a getter that throws an error, so some details are missing.
  }
  if (traceback !== undefined) failure.traceback = scrub(short(traceback, tracebackChars));
  if (hint !== undefined) failure.hint = hint;
  const retry = retryWish(thrown);
  if (retry !== undefined) failure.retry = retry;
  return failure;
}

const readable = (thrown) => (thrown instanceof NotJson ? thrown.message : formatMessage(thrown));
