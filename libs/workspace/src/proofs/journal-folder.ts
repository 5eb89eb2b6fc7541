import { access, mkdir, readFile, readdir, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { flushFolder, replaceFile } from '@das/durable';
import { ignoreMissing } from '@das/kernel';
import { isNetworkFileSystem } from '../machine/read-place.js';

/** A journal, as its name describes it: `FROM-TO.AGE.RUN`. `age` says how the items are numbered, see `FoundJournal` in libs/execution. */
export interface JournalEntry {
  readonly name: string;
  readonly from: number;
  readonly to: number;
  readonly age: number;
}

/** The client creates this file before the job. If it is missing, any journal can be missing too. */
const origin = 'origin';
/** This file is empty while the worker may start items. It also proves that its journal has existed. */
const fence = '.fence';
const replay = '.replay';
const filePattern = /^((\d+)-(\d+)\.(\d+)\.[\w-]+)(\.fence|\.\d+)?$/;
const ownFile = { mode: 0o600, flag: 'wx' } as const;

/** The journals of one job, in the private folder of its proof (ADR 102). All methods throw file system errors. */
export class JournalFolder {
  constructor(readonly path: string) {}

  /**
   * Must be called before the job is submitted. If the job continues an ended one, fences the journals of that job and copies them.
   * `isRenumbered`: the items of the two jobs can have different numbers.
   */
  async create(earlier?: { readonly folder: JournalFolder; readonly isRenumbered: boolean }): Promise<void> {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    if (earlier === undefined || (await this.#inherit(earlier.folder, earlier.isRenumbered)))
      await writeFile(join(this.path, origin), '', ownFile);
  }

  /** Returns whether the earlier folder was complete. */
  async #inherit(earlier: JournalFolder, isRenumbered: boolean): Promise<boolean> {
    const { journals, files, isLost } = await earlier.list();
    for (const { name, from, to, age } of journals) {
      const text = await earlier.fenceAndRead(name);
      if (text === undefined) continue;
      const copy = `${from}-${to}.${isRenumbered || age > 0 ? age + 1 : 0}${name.slice(name.lastIndexOf('.'))}`;
      await writeFile(join(this.path, copy), text, { ...ownFile, encoding: 'latin1' });
      const companions = files.flatMap((file) => (file.startsWith(`${name}.`) ? file.slice(name.length) : []));
      for (const ending of companions) await writeFile(join(this.path, copy + ending), 'x', ownFile);
    }
    return !isLost;
  }

  /** Lists the journals. One counts even if only its fence remains. `files` also has the fences and the claims of results. */
  async list(): Promise<{ journals: JournalEntry[]; files: string[]; isLost: boolean }> {
    const names = (await readdir(this.path).catch(ignoreMissing)) ?? [];
    const files = names.filter((file) => filePattern.test(file));
    const journals = new Map<string, JournalEntry>();
    for (const file of files) {
      const [, name = '', from, to, age] = filePattern.exec(file)!;
      journals.set(name, { name, from: Number(from), to: Number(to), age: Number(age) });
    }
    return { journals: [...journals.values()], files, isLost: !names.includes(origin) };
  }

  /** Creates the journal of an attempt. The fence comes second, because a fence without its journal means that records are lost. */
  async add(name: string, text: string): Promise<void> {
    await writeFile(join(this.path, name), text, ownFile);
    await writeFile(join(this.path, name + fence), '', ownFile);
    // Without their names, nobody would know after a power cut that items may have run.
    await flushFolder(this.path);
  }

  /** Returns whether a worker must flush its records, because other machines read them. Creates a missing folder again. */
  async prepare(): Promise<{ isShared: boolean }> {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    return { isShared: isNetworkFileSystem((await statfs(this.path, { bigint: true })).type) };
  }

  /**
   * Makes the worker of a journal start no further item, and only then reads the journal. Returns an empty text if the journal is lost.
   * Returns undefined if it was deleted after its commit, or if its worker never got it.
   */
  async fenceAndRead(name: string): Promise<string | undefined> {
    const path = join(this.path, name + fence);
    await writeFile(path, 'x', { flag: 'r+' }).catch(ignoreMissing);
    const text = await this.read(name);
    return text === '' ? access(path).then(() => text, ignoreMissing) : text;
  }

  async read(name: string): Promise<string> {
    return (await readFile(join(this.path, name), 'latin1').catch(ignoreMissing)) ?? '';
  }

  /** Returns the paths that the worker of a journal needs. `finished` is the JSON of the results that it reports without a run. */
  async handOver(name: string, finished?: string): Promise<{ path: string; fence: string; replay?: string }> {
    const path = join(this.path, name);
    if (finished !== undefined) await writeFile(path + replay, finished, ownFile);
    return { path, fence: path + fence, ...(finished !== undefined && { replay: path + replay }) };
  }

  /** Replaces a journal whose worker has ended. The new text survives a power cut. */
  async replace(name: string, text: string): Promise<void> {
    await rm(join(this.path, name + replay), { force: true });
    await replaceFile(join(this.path, name), text);
  }

  /** Deletes a journal that has no replay file. The fence goes first, see {@link add}. */
  async delete(name: string): Promise<void> {
    for (const file of [name + fence, name]) await rm(join(this.path, file), { force: true });
  }

  /** Deletes all journals, because every item of the job has a result. A worker takes a missing fence for a closed one. */
  async clear(): Promise<void> {
    const names = (await readdir(this.path).catch(ignoreMissing)) ?? [];
    for (const name of names) if (name !== origin) await rm(join(this.path, name), { recursive: true, force: true });
  }

  async remove(): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }
}
