import { stat } from 'node:fs/promises';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { Changes } from '../../input/changes.js';
import { findCodeFiles } from '../../input/code.js';
import { readRunLine } from '../../input/run-line/run-line.js';
import { OutputClosedError } from '../../process-io.js';
import type { RunOptions } from '../run-job.js';
import { run } from '../run.js';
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
  const over = run({ ...context, io: { ...context.io, onInterrupt } }, path, typed);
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
