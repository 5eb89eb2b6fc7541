import {
  appendFileSync,
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  statSync,
  truncateSync,
} from 'node:fs';
import { copyFile, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Cancel, Clock } from '@das/kernel';

/** Maximum size of a log (bytes). A larger log is moved to a file with the suffix `.1`, which replaces the previous file with that name. */
const logBytesMax = 16 * 1024 * 1024;
const tailBytes = 8 * 1024;
const followEveryMs = 250;

/** Opens a log to which a child process will append its output. The caller must close the descriptor. */
export function openLog(file: string): number {
  mkdirSync(dirname(file), { recursive: true });
  const bytes = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  if (bytes > logBytesMax) renameSync(file, `${file}.1`);
  return openSync(file, 'a', 0o600);
}

/** Appends text to a log. If the text cannot be written, for example because the disk is full, it is lost. */
export function appendLog(file: string, text: Uint8Array): void {
  try {
    appendFileSync(file, text, { mode: 0o600 });
  } catch {
    // A problem with a log must not stop the program that writes it.
  }
}

/**
 * If a log is too large, copies it to a file with the suffix `.1` and truncates it. Renaming the log would not help, because the programs
 * that write it keep the file open. These programs must open the log in append mode.
 * @throws Error of the file system, for example if the disk has no space for the copy. After an error, the log is unchanged.
 */
export async function rotateLog(file: string, bytesMax = logBytesMax): Promise<void> {
  const size = (await stat(file).catch(() => undefined))?.size ?? 0;
  if (size <= bytesMax) return;
  const copy = `${file}.new`;
  try {
    await copyFile(file, copy);
    // Adds the lines that were written during the copy. All calls from here to `truncateSync` are synchronous and fast. A line is lost only
    // if another program writes it in this short time.
    appendFileSync(copy, readFrom(file, statSync(copy).size));
    renameSync(copy, `${file}.1`);
    truncateSync(file);
  } catch (thrown) {
    await rm(copy, { force: true });
    throw thrown;
  }
}

/** Returns the last line that is not blank and begins with `start`. Returns undefined if the end of the log has none. */
export function readLastLine(file: string, start = ''): string | undefined {
  const size = statSync(file, { throwIfNoEntry: false })?.size;
  if (size === undefined) return undefined;
  return readFrom(file, Math.max(0, size - tailBytes))
    .toString('utf8')
    .split('\n')
    .filter((line) => line.trim() !== '' && line.startsWith(start))
    .at(-1);
}

/** Passes the complete lines that a log gains from now on to `write`, until the result is called. That call passes the last ones. */
export function followLog(file: string, clock: Clock, write: (lines: string) => void): Cancel {
  const readSize = (): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  let position = readSize();
  const copy = (): void => {
    const size = readSize();
    // The log was rotated.
    if (size < position) position = 0;
    if (size === position) return;
    const gained = readFrom(file, position);
    const bytes = gained.lastIndexOf('\n') + 1;
    position += bytes;
    if (bytes > 0) write(gained.toString('utf8', 0, bytes));
  };
  const cancel = clock.callEvery(followEveryMs, copy);
  return () => {
    cancel();
    copy();
  };
}

function readFrom(file: string, from: number): Buffer {
  const log = openSync(file, 'r');
  try {
    const rest = Buffer.alloc(Math.max(0, fstatSync(log).size - from));
    return rest.subarray(0, readSync(log, rest, 0, rest.length, from));
  } finally {
    closeSync(log);
  }
}
