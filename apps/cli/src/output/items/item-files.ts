/* Writes the files of `--joblog` and `--results`. All functions throw OutputError. */
import { type FileHandle, mkdir, open, readFile, stat, writeFile } from 'node:fs/promises';
import { constants } from 'node:os';
import { dirname, resolve } from 'node:path';
import { encodeExactly } from '@das/bundles';
import { type CommandOutcome, countOutputBytes, outputStreams, readOutputBytes } from '@das/contracts';
import { flushFolder } from '@das/atomic-fs';
import { ignoreMissing, succeeds } from '@das/kernel';
import { type JoblogEntry, type ResultPaths, formatJoblogLine, joblogHeader } from '@das/gnu-options';
import { type ProcessIo, toOutputError } from '../../process-io.js';
import type { ReadObject } from './item-printer.js';

/** Matches the paths that stand for an open file of this process. */
const ofDescriptor = /^\/(dev\/(fd\/|std)|proc\/)/;

/** Errors of the cluster pass unchanged. */
const writing = <T>(name: string, work: Promise<T>): Promise<T> =>
  work.catch((thrown: NodeJS.ErrnoException) => {
    throw thrown.syscall === undefined ? thrown : toOutputError(name, thrown);
  });

export async function saveResult(
  cwd: string,
  paths: ResultPaths,
  { item, output }: CommandOutcome,
  readObject: ReadObject,
): Promise<void> {
  const locate = (path: string): Buffer => encodeExactly(resolve(cwd, path));
  await writing(paths.stdout, mkdir(locate(dirname(paths.stdout)), { recursive: true }));
  for (const stream of outputStreams)
    await writing(paths[stream], writeFile(locate(paths[stream]), readOutputBytes(output[stream], readObject)));
  await writing(paths.seq, writeFile(locate(paths.seq), String(item + 1)));
}

/** Returns the text of earlier jobs as Latin-1, which is undefined if the file is missing. No job can resume from a device or a pipe. */
export async function readJoblog(name: string, cwd: string): Promise<{ isFile: boolean; text?: string }> {
  if (name === '-' || ofDescriptor.test(name)) return { isFile: false };
  const found = await writing(name, stat(resolve(cwd, name)).catch(ignoreMissing));
  if (found?.isFile() !== true) return { isFile: found === undefined };
  return { isFile: true, text: await writing(name, readFile(resolve(cwd, name), 'latin1')) };
}

export class JoblogFile {
  private constructor(
    private readonly name: string,
    private readonly handle: FileHandle | undefined,
    private readonly out: ProcessIo['out'],
    private readonly earlier: string,
  ) {}

  /** Opens the file, but leaves its lines until {@link begin}, because the job may still be refused. `-` is standard output. `earlier` is the text that stays. */
  static async open(name: string, earlier: string, { cwd, out }: ProcessIo): Promise<JoblogFile> {
    const handle = name === '-' ? undefined : await writing(name, open(resolve(cwd, name), 'a'));
    // A log that a power cut has lost would begin a new series, and so repeat all items.
    if (handle !== undefined && earlier === '') await succeeds(flushFolder(dirname(resolve(cwd, name))));
    return new JoblogFile(name, handle, out, earlier);
  }

  /** Removes all but the whole lines of the earlier text. */
  async begin(): Promise<void> {
    const kept = this.earlier.lastIndexOf('\n') + 1;
    const isLonger = !ofDescriptor.test(this.name) && ((await this.handle?.stat())?.size ?? 0) > kept;
    if (isLonger) await writing(this.name, this.handle!.truncate(kept));
    if (kept === 0) await this.#write(joblogHeader);
  }

  append(entries: readonly JoblogEntry[]): Promise<void> {
    return this.#write(entries.map(formatJoblogLine).join(''));
  }

  async close(): Promise<void> {
    await this.handle?.close();
  }

  #write(text: string): Promise<void> {
    const bytes = encodeExactly(text);
    return this.handle === undefined ? this.out(bytes) : writing(this.name, this.handle.appendFile(bytes));
  }
}

/** `contact` is the node of the person, which GNU parallel calls `:`. */
export function toJoblogEntry(
  { item, output }: CommandOutcome,
  command: string,
  contact: string,
  now: number,
): JoblogEntry {
  const { node = contact, startedAt = now, runMs = 0, exitCode, signal } = output;
  return {
    item,
    host: node === contact ? ':' : node,
    startedAt,
    runMs,
    outputBytes: countOutputBytes(output.stdout),
    exitCode: exitCode ?? (signal === undefined ? -1 : 0),
    signal: signal === undefined ? 0 : (constants.signals[signal as NodeJS.Signals] ?? Number(signal.slice(3))),
    command,
  };
}
