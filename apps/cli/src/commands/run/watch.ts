import { stat } from 'node:fs/promises';
import type { Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { findCodeFiles } from '../../input/code.js';
import { readRunLine } from '../../input/run-line/run-line.js';
import { OutputClosedError } from '../../process-io.js';
import { run } from './run.js';
import type { RunOptions } from './run-job.js';
import { type Round, WatchLoop } from './watch-loop.js';

/** `das run --watch`: repeats `das run` whenever the files of its script or folder change, until Ctrl-C. */
export async function watch(context: Context<RunOptions>, _: string, typed: readonly string[]): Promise<void> {
  const { io, options, clock } = context;
  const path = readRunLine(typed, options, io, () => undefined).options.script;
  if (options.detach === true) throw new UsageError('--detach cannot be used with --watch', { field: '--detach' });
  if (path === undefined)
    throw new UsageError('--watch needs a script or a folder', { hint: 'for example: das run --watch job.py' });
  const changes = new Changes(() => describeFiles(path, options, io), clock);
  // Throws if the path is missing when the command starts. If the path is missing later, the command continues, because the user may be
  // replacing the files.
  await findCodeFiles(path, options, io);
  await changes.settle();
  const loop = new WatchLoop({
    start: () => startRound(context, path, typed),
    waitForChange: (signal) => changes.waitForChange(signal),
    reportError: (thrown) => {
      if (thrown instanceof OutputClosedError) throw thrown;
      context.reportError(thrown);
    },
    say: (message) => context.report({ event: 'watch', message }, message),
  });
  const removeListener = io.onInterrupt(() => loop.press());
  try {
    await loop.run();
  } finally {
    removeListener();
  }
}

/**
 * Starts a run of the job. On Ctrl-C, the run is interrupted by the loop that repeats it. So the run does not listen to signals of the
 * process.
 */
function startRound(context: Context<RunOptions>, path: string, typed: readonly string[]): Round {
  let listener: (() => void) | undefined;
  let interrupted = false;
  const onInterrupt = (onPress: () => void): (() => void) => {
    listener = onPress;
    // If the interrupt arrived before this listener was registered, the listener is called now.
    if (interrupted) queueMicrotask(() => listener?.());
    return () => (listener = undefined);
  };
  const over = run({ ...context, io: { ...context.io, onInterrupt, startedAt: context.clock.now() + 1 } }, path, typed);
  const interrupt = (): void => {
    interrupted = true;
    listener?.();
  };
  return { over, interrupt };
}

/**
 * Returns a text that changes whenever a file changes. The text contains one line per file with its name, size, times and mode. If a file
 * cannot be read, the text is the error.
 */
async function describeFiles(path: string, options: RunOptions, io: Context['io']): Promise<string> {
  try {
    const files = await findCodeFiles(path, options, io);
    const lines = files.map(async ({ path: name, full }) => {
      const { size, mtimeMs, ino, mode } = await stat(full);
      return `${name} ${size} ${mtimeMs} ${ino} ${mode}`;
    });
    return (await Promise.all(lines)).sort().join('\n');
  } catch (thrown) {
    return `unreadable: ${String(thrown)}`;
  }
}

/** Minimum pause between two checks of the files (ms). */
const pauseMs = 500;
/** After each check of the files, the pause is at least this many times as long as the check. So checks use at most a tenth of a core. */
const pauseFactor = 10;

/** Detects changes of files by polling, which works on every file system, also on those without change notifications. */
export class Changes {
  #known: string | undefined;

  /** `look` returns a text that is different after any change of the files. */
  constructor(
    private readonly look: () => Promise<string>,
    private readonly clock: Clock,
  ) {}

  /** Records the current state of the files, so that {@link waitForChange} reports only later changes. */
  async settle(): Promise<void> {
    this.#known = await this.look();
  }

  /**
   * Resolves with true when the files have changed. Waits until two consecutive checks agree, because a program may still be writing the
   * files. Resolves with false if aborted.
   */
  async waitForChange(signal: AbortSignal): Promise<boolean> {
    let last = this.#known;
    while (!signal.aborted) {
      const began = this.clock.monotonic();
      const now = await this.look();
      if (now !== this.#known && now === last) {
        this.#known = now;
        return true;
      }
      last = now;
      await sleep(this.clock, Math.max(pauseMs, (this.clock.monotonic() - began) * pauseFactor), signal);
    }
    return false;
  }
}
