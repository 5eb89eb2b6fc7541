/* Standard input may carry items, so questions use the terminal of the process. */
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { tryOr } from '@das/kernel';
import { toTerminalText } from '../core/format.js';
import type { ProcessIo } from '../process-io.js';

export const openTerminal = (path = '/dev/tty'): number | undefined =>
  tryOr(() => openSync(path, constants.O_RDWR | constants.O_NOCTTY), undefined);

/**
 * Closes a stream of the terminal and its descriptor, which libuv usually replaces with its own. If one stayed open, Node.js could restore
 * the mode through it at its exit, and that stops a process in the background.
 */
export function closeInput(input: ReadStream, descriptor: number): void {
  const { _handle: handle } = input as { _handle?: { readonly fd: number } | null };
  if (handle && handle.fd !== descriptor) closeSync(descriptor);
  input.destroy();
}

/** Settles when the latest question of this process has ended. */
let lastTurn: Promise<unknown> = Promise.resolve();

/** Runs `ask` after all earlier questions, so that none reads the answer to another one. Output waits until it ends. */
export function runPromptExclusively<T>(io: ProcessIo, ask: () => Promise<T>): Promise<T> {
  const turn = lastTurn.then(() => {
    const resume = io.holdOutput?.();
    return ask().finally(resume);
  });
  lastTurn = turn.catch(() => undefined);
  return turn;
}

/** Like {@link askOnTerminal}, but returns undefined at once unless standard error is a terminal. */
export async function askIfTerminal(io: ProcessIo, question: string, signal: AbortSignal): Promise<string | undefined> {
  return io.terminal ? askOnTerminal(toTerminalText(question), true, signal) : undefined;
}

/** `isShown`: the terminal shows the answer. Returns undefined after Ctrl-C or Ctrl-D, and if the question is withdrawn. */
export async function askOnTerminal(
  question: string,
  isShown: boolean,
  signal: AbortSignal,
  path?: string,
): Promise<string | undefined> {
  const { createInterface } = await import('node:readline/promises');
  const reading = openTerminal(path);
  const writing = openTerminal(path);
  if (reading === undefined || writing === undefined) return undefined;
  const print = (output: string | Buffer): void => void tryOr(() => writeSync(writing, Buffer.from(output)), 0);
  const input = new ReadStream(reading);
  // In raw mode, readline does the echo, and here it goes nowhere.
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input, output: nowhere, terminal: !isShown, historySize: 0, signal });
  lines.on('SIGINT', () => (lines.close(), process.kill(process.pid, 'SIGINT'))).on('error', () => lines.close());
  print(question);
  const answer = await new Promise<string | undefined>((resolve) => {
    lines.once('line', resolve).once('close', () => resolve(undefined));
  });
  lines.close();
  closeInput(input, reading);
  if (!isShown || answer === undefined) print('\n');
  closeSync(writing);
  return answer;
}
