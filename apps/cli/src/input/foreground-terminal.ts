/* The terminal for a question that the person does not expect. All functions throw the errors of the system. */
import { constants, openSync, readFileSync, readSync, statSync, writeFileSync } from 'node:fs';
import { ReadStream } from 'node:tty';
import { tryOr, parseProcessStat } from '@das/kernel';
import { type ProcessIo, getIgnoredSignals } from '../process-io.js';
import { statStream } from '../stat-stream.js';
import { closeInput } from './ask-terminal.js';

/** Returns the ID of the session if this process may read its terminal, and no reader of its output competes for the keys. */
export function findForegroundSession({ terminal, env }: ProcessIo): string | undefined {
  // A script has no job control. Its background commands ignore SIGINT, and read /dev/null unless their input is redirected.
  const isDetached =
    getIgnoredSignals(env).includes('SIGINT') || statStream(0).rdev === statSync('/dev/null', { bigint: true }).rdev;
  if (!terminal || isDetached) return undefined;
  const output = statStream(1);
  if (output.isFIFO() || output.isSocket()) return undefined;
  // Node.js lacks tcgetpgrp.
  const { group, session, foregroundGroup } = parseProcessStat(readFileSync('/proc/self/stat', 'latin1'));
  return group === foregroundGroup ? session : undefined;
}

/** The output of items reaches the terminal unchanged, and can have left it in a state that hides or distorts text. */
const resetSequence = [
  '\x18\x1b\\', // ends an unfinished sequence
  '\x1b[?2026l', // ends a delayed update
  '\x1b[0m', // normal attributes
  '\x0f\x1b(B', // ASCII
  '\x1b[?7h', // long lines wrap
  '\x1b7\x1b[r\x1b8', // the whole screen scrolls
  '\n\x1b[J', // nothing remains below
].join('');

/** Prints lines on the terminal, whatever earlier output has done to it. */
export const printLegibly = (text: string, path = '/dev/tty'): void => writeFileSync(path, `${resetSequence}${text}\n`);

/** Linux buffers 4 KiB of input, and further keys wait behind them. */
const discardedBytesMax = 1024 * 1024;

/** Discards all that the person has typed so far, and returns whether there was anything. Node.js lacks tcflush. */
export function discardKeys(path = '/dev/tty'): boolean {
  const descriptor = openSync(path, constants.O_RDWR | constants.O_NONBLOCK | constants.O_NOCTTY);
  // Only the raw mode releases an unfinished line.
  const input = new ReadStream(descriptor).setRawMode(true);
  const keys = Buffer.alloc(4_096);
  let bytes = 0;
  for (let last = 1; last > 0 && bytes < discardedBytesMax; bytes += last)
    last = tryOr(() => readSync(descriptor, keys), 0);
  closeInput(input.setRawMode(false), descriptor);
  return bytes > 0;
}
