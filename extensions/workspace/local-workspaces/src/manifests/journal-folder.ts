import { access, mkdir, readFile, readdir, rm, stat, statfs, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { flushFolder, replaceFile } from '@das/atomic-fs';
import { ignoreMissing, shareRuns } from '@das/kernel';
import { isNetworkFileSystem } from '../machine/read-fingerprint.js';

/** A journal, as its name describes it: `FROM-TO.RUN`. */
export interface JournalEntry {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

/** The client creates this file before the job. If it is missing, any journal can be missing too. */
const origin = 'origin';
/** This file is empty while the worker may start items. It also proves that its journal has existed. */
const stopEnding = '.fence';
const replay = '.replay';
/** The folder with the records of remote parts. */
export const recordsFolder = 'returned';
const filePattern = /^((\d+)-(\d+)\.[\w-]+)(\.fence)?$/;
const ownFile = { mode: 0o600, flag: 'wx' } as const;

/** The journals of one job, in the private folder of its manifest (ADR 26). All methods throw file system errors. */
export class JournalFolder {
  // Hundreds of parts can begin at once, so they share the steps that concern the whole folder.
  readonly #flush = shareRuns(() => flushFolder(this.path));

  constructor(readonly path: string) {}

  /** Must be called before the job is submitted. */
  async create(): Promise<void> {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    await writeFile(join(this.path, origin), '', ownFile);
  }

  /** Lists the journals. One counts even if only its stop file remains. */
  readonly list = shareRuns(async (): Promise<{ journals: readonly JournalEntry[]; isLost: boolean }> => {
    const names = (await readdir(this.path).catch(ignoreMissing)) ?? [];
    const journals = new Map<string, JournalEntry>();
    for (const file of names) {
      const [, name, from, to] = filePattern.exec(file) ?? [];
      if (name !== undefined) journals.set(name, { name, from: Number(from), to: Number(to) });
    }
    return { journals: [...journals.values()], isLost: !names.includes(origin) };
  });

  /** Returns the time at which an attempt has last begun or ended (ms since 1970), or 0. */
  async readChangeTime(): Promise<number> {
    const folders = [this.path, join(this.path, recordsFolder)];
    const found = await Promise.all(folders.map((folder) => stat(folder).catch(ignoreMissing)));
    return Math.max(...found.map((stats) => stats?.mtimeMs ?? 0));
  }

  /** Creates the journal of an attempt. The stop file comes second, because a stop file without its journal means that records are lost. */
  async add(name: string, text: string): Promise<void> {
    await writeFile(join(this.path, name), text, ownFile);
    await writeFile(join(this.path, name + stopEnding), '', ownFile);
    // Without their names, nobody would know after a power cut that items may have run.
    await this.#flush();
  }

  /** Returns whether a worker must flush its records, because other machines read them. Creates a missing folder again. */
  readonly prepare = shareRuns(async (): Promise<{ isShared: boolean }> => {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    return { isShared: isNetworkFileSystem((await statfs(this.path, { bigint: true })).type) };
  });

  /**
   * Makes the worker of a journal start no further item, and only then reads the journal. Returns an empty text if the journal is lost.
   * Returns undefined if it was deleted after its commit, or if its worker never got it.
   */
  async stopAndRead(name: string): Promise<string | undefined> {
    const path = join(this.path, name + stopEnding);
    await writeFile(path, 'x', { flag: 'r+' }).catch(ignoreMissing);
    let text = await this.read(name);
    // The worker still appends the end of its item. A read at that moment is cut off, which would look like damage.
    for (let earlier; text !== earlier;) [earlier, text] = [text, await this.read(name)];
    return text === '' ? access(path).then(() => text, ignoreMissing) : text;
  }

  async read(name: string): Promise<string> {
    return (await readFile(join(this.path, name), 'latin1').catch(ignoreMissing)) ?? '';
  }

  /** Returns the paths that the worker of a journal needs. `finished` is the JSON of the results that it reports without a run. */
  async handOver(name: string, finished?: string): Promise<{ path: string; stopFile: string; replay?: string }> {
    const path = join(this.path, name);
    if (finished !== undefined) await writeFile(path + replay, finished, ownFile);
    return { path, stopFile: path + stopEnding, ...(finished !== undefined && { replay: path + replay }) };
  }

  /** Replaces a journal whose worker has ended. The new text survives a power cut. */
  async replace(name: string, text: string): Promise<void> {
    await rm(join(this.path, name + replay), { force: true });
    await replaceFile(join(this.path, name), text);
  }

  /** Deletes a journal that has no replay file. The stop file goes first, see {@link add}. */
  async delete(name: string): Promise<void> {
    for (const file of [name + stopEnding, name]) await unlink(join(this.path, file)).catch(ignoreMissing);
  }

  /** Deletes all journals, because every item of the job has a result. A worker takes a missing stop file for a closed one. */
  async clear(): Promise<void> {
    const names = (await readdir(this.path).catch(ignoreMissing)) ?? [];
    for (const name of names) if (name !== origin) await rm(join(this.path, name), { recursive: true, force: true });
  }

  async remove(): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }
}
