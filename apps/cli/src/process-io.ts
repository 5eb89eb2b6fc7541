import { closeSync } from 'node:fs';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { tryOr } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import type { CallerAttributes } from '@das/local-workspaces';
import { parseCallerAttributes, parseSignalMask } from './core/caller-attributes.js';
import { toTerminalText } from './core/format.js';
import { StatusLine } from './core/status-line.js';
import { statStream } from './stat-stream.js';

/** The parts of a terminal that a full-screen command such as `das top` uses. */
export interface Terminal {
  readonly input: Pick<NodeJS.ReadStream, 'setRawMode' | 'resume' | 'pause' | 'on' | 'off'>;
  readonly output: Pick<NodeJS.WriteStream, 'columns' | 'rows' | 'write' | 'on' | 'off'>;
}

/** The parts of the process that a command uses: variables, standard streams and signals. Tests replace this object. */
export interface ProcessIo {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The environment of the caller of the launcher `das`, in the format of /proc/PID/environ. Undefined if it is unknown. */
  readonly callerVariables?: Buffer | undefined;
  /** NODE_OPTIONS of the caller. The launcher removes it from `env`, because only jobs may get it. */
  readonly callerNodeOptions?: string | undefined;
  readonly callerAttributes?: CallerAttributes;
  readonly cwd: string;
  /** The time at which the person has started the command (ms since 1970). */
  readonly startedAt?: number;
  /** The script of the command line, with which a command starts a cluster in the background. */
  readonly program?: string | undefined;
  /** True for the command of a clone, which downloads missing programs without a question. */
  readonly isClone?: boolean;
  readonly stdin: NodeJS.ReadableStream;
  /** True if standard input is a pipe or a file, so that it may contain items. */
  readonly piped: boolean;
  /** True if standard input is a pipe and not a file, so that it may never end. */
  readonly streamed?: boolean;
  /** True if standard error is a terminal, so that a progress bar can be shown. */
  readonly terminal: boolean;
  /** Returns the width of that terminal. It is 0 or undefined if it is unknown. */
  readonly getColumns?: () => number | undefined;
  /** True if standard output is a terminal. */
  readonly isOutputTerminal?: boolean;
  /** The terminal, if both standard input and standard output are connected to one. */
  readonly screen?: Terminal | undefined;
  /** Writes results to standard output. Resolves when they are written. @throws OutputClosedError, OutputError. */
  readonly out: (data: string | Uint8Array) => Promise<void>;
  /**
   * Copies output of a job to standard output or standard error. A terminal gets control characters only if the job `isTrusted`, which is
   * the default.
   * @throws OutputClosedError, OutputError.
   */
  readonly write: (stream: 'stdout' | 'stderr', bytes: Uint8Array, isTrusted?: boolean) => Promise<void>;
  /**
   * Shows a line of progress below all output, or removes it. Unless it `isRequested`, it ends with the first output to a pipe, whose reader
   * may print to the same terminal.
   */
  readonly showStatus?: (text: string | undefined, isRequested?: boolean) => void;
  /** Delays all output to a terminal until the returned function is called, so that a prompt stays in sight. */
  readonly holdOutput?: () => () => void;
  /** Writes messages, progress and errors to standard error. */
  readonly err: (line: string) => void;
  /**
   * Calls the listener for each SIGINT (Ctrl-C), SIGTERM and SIGHUP, except signals that were ignored when the process started. Returns a
   * function that removes the listener. Without a listener, these signals end the process.
   */
  readonly onInterrupt: (listener: (signal?: NodeJS.Signals) => void) => () => void;
  /** Lets this process and its later children continue after a logout. Resolves with a warning if the user has to do more. */
  readonly outliveLogin?: () => Promise<string | undefined>;
  /** Calls the listener before Ctrl-Z suspends the process. Returns a function that removes it. Undefined without a terminal. */
  readonly onSuspend?: ((listener: () => void) => () => void) | undefined;
}

/** The reader of the results closed the pipe (`| head`). No further output is necessary. */
export class OutputClosedError extends Error {}

/** A result could not be written. The cluster still has the job and its result. */
export class OutputError extends Error {
  constructor(
    message: string,
    readonly details: { readonly hint?: string } = {},
  ) {
    super(message);
    this.name = 'OutputError';
  }
}

const reasons: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EISDIR: 'it is a folder',
  ELOOP: 'its symbolic links form a loop',
  ENAMETOOLONG: 'its name is too long',
  ENOENT: 'its folder does not exist',
  ENOSPC: 'no space left on the device',
  ENOTDIR: 'its folder is a file',
  EROFS: 'the file system is read-only',
};
const closed: ReadonlySet<string | undefined> = new Set([
  'EPIPE',
  'ERR_STREAM_DESTROYED',
  'ERR_STREAM_WRITE_AFTER_END',
]);

/** Converts the error of a failed write to an OutputClosedError or an OutputError. `where` is the destination as the user specified it. */
export function toOutputError(where: string, thrown: unknown): Error {
  if (thrown instanceof OutputError) return thrown;
  const { code } = thrown as NodeJS.ErrnoException;
  if (closed.has(code)) return new OutputClosedError();
  return new OutputError(`${where} cannot be written (${reasons[code ?? ''] ?? code ?? 'unknown'})`);
}

function describeStdin(): Pick<ProcessIo, 'piped' | 'streamed'> {
  try {
    const stdin = statStream(0);
    const streamed = stdin.isFIFO() || stdin.isSocket();
    return { piped: streamed || stdin.isFile(), streamed };
  } catch {
    return { piped: false };
  }
}

const interrupts = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Environment variable with the signals that were ignored when the launcher `das` started. The launcher copies the hexadecimal mask
 * `SigIgn` from `/proc/self/status`.
 */
export const ignoredSignalsVariable = 'DAS_IGNORED_SIGNALS';

/**
 * Returns the signals that were ignored when `das` started, as with `nohup` and for background commands of a shell. These signals must stay
 * ignored. Node.js resets all signals when it starts, so the launcher `das` passes their list in {@link ignoredSignalsVariable}.
 */
export function getIgnoredSignals(env: ProcessIo['env']): NodeJS.Signals[] {
  const ignored = parseSignalMask(env[ignoredSignalsVariable]);
  return interrupts.filter((signal) => ignored.includes(constants.signals[signal]));
}

/** At its exit, Node.js restores the settings of each terminal that is still open. After a hangup, this fails and aborts the process. */
function closeLostTerminalsAtExit(): void {
  for (const descriptor of [0, 1, 2].filter(isatty))
    process.once('exit', () => {
      if (!isatty(descriptor)) closeSync(descriptor);
    });
}

/** Returns whether standard output leads to the same place as standard error, or to another program. */
function describeStdout(): { readonly isShared: boolean; readonly isPipe: boolean } {
  const [out, err] = [1, 2].map((descriptor) => tryOr(() => statStream(descriptor), undefined));
  const isShared = (process.stdout.isTTY && process.stderr.isTTY) || (out?.ino === err?.ino && out?.dev === err?.dev);
  return { isShared, isPipe: !isShared && (out?.isFIFO() === true || out?.isSocket() === true) };
}

function createOutput(): Pick<ProcessIo, 'out' | 'write' | 'err' | 'showStatus' | 'holdOutput'> {
  const status = new StatusLine(process.stderr);
  const { isShared, isPipe } = describeStdout();
  // A chunk can end within a character. The decoder keeps the first bytes of that character until the next chunk arrives.
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  let hasPiped = false;
  let isRequested = false;
  let held: (() => void)[] | undefined;
  const unlessHeld = (stream: 'stdout' | 'stderr', print: () => void): void =>
    held && process[stream].isTTY ? void held.push(print) : print();
  const write = (stream: 'stdout' | 'stderr', given: string | Uint8Array, isTrusted = true): Promise<void> =>
    new Promise((resolve, reject) => {
      const decode = () => (typeof given === 'string' ? given : decoders[stream].decode(given, { stream: true }));
      const data = isTrusted || !process[stream].isTTY ? given : toTerminalText(decode());
      const name = stream === 'stdout' ? 'standard output' : 'standard error';
      const send = () =>
        process[stream].write(data, (error) => (error ? reject(toOutputError(name, error)) : resolve()));
      if (stream === 'stderr' || isShared) return unlessHeld(stream, () => status.printAbove(data, send));
      hasPiped ||= isPipe && data.length > 0;
      if (hasPiped && !isRequested) status.set(undefined);
      send();
    });
  return {
    write,
    out: (data) => write('stdout', data, false),
    err: (line) => unlessHeld('stderr', () => status.printLine(process.stderr.isTTY ? toTerminalText(line) : line)),
    holdOutput: () => {
      status.set(undefined);
      const prints = (held = [] as (() => void)[]);
      return () => {
        held = undefined;
        for (const print of prints) print();
      };
    },
    showStatus: (text, requested = false) => {
      isRequested = requested;
      status.set(
        text === undefined || held || (hasPiped && !requested) ? undefined : toTerminalText(text).replaceAll('\n', ' '),
      );
    },
  };
}

function callBeforeSuspension(listener: () => void): () => void {
  const suspend = (): void => {
    listener();
    // The signal suspends only a process without a listener. The call returns when the process continues.
    process.off('SIGTSTP', suspend).kill(process.pid, 'SIGTSTP');
    process.on('SIGTSTP', suspend);
  };
  process.on('SIGTSTP', suspend);
  return () => void process.off('SIGTSTP', suspend);
}

/** Returns the {@link ProcessIo} of this process. */
export function createProcessIo(variables: ProcessIo['env']): ProcessIo {
  const {
    DAS_CALLER_VARIABLES: encoded,
    DAS_CALLER_ATTRIBUTES: attributes,
    DAS_CALLER_NODE_OPTIONS: callerNodeOptions,
    ...env
  } = variables;
  // Each write reports its own error, so this listener does nothing. Without a listener, the error would also end the process with a stack
  // trace.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  closeLostTerminalsAtExit();
  const ignored = getIgnoredSignals(env);
  // This listener does nothing, but without a listener the signal would end the process.
  for (const signal of ignored) process.on(signal, () => undefined);
  const handled = interrupts.filter((signal) => !ignored.includes(signal));
  return {
    env,
    callerVariables: encoded ? Buffer.from(encoded, 'base64') : undefined,
    callerNodeOptions,
    callerAttributes: {
      ...parseCallerAttributes(attributes),
      ignoredSignals: parseSignalMask(env[ignoredSignalsVariable]),
    },
    cwd: process.cwd(),
    startedAt: new SystemClock().now() - process.uptime() * 1_000,
    isOutputTerminal: process.stdout.isTTY,
    program: process.argv[1],
    stdin: process.stdin,
    ...describeStdin(),
    terminal: process.stderr.isTTY,
    getColumns: () => process.stderr.columns,
    screen: process.stdin.isTTY && process.stdout.isTTY ? { input: process.stdin, output: process.stdout } : undefined,
    ...createOutput(),
    outliveLogin: async () => (await import('./outlive-login.js')).outliveLogin(env, new SystemClock()),
    onSuspend: process.stderr.isTTY ? callBeforeSuspension : undefined,
    onInterrupt: (listener) => {
      for (const signal of handled) process.on(signal, listener);
      return () => {
        for (const signal of handled) process.off(signal, listener);
      };
    },
  };
}
