import { mkdir, readFile, readdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { flushFolder, replaceContendedFile } from '@das/atomic-fs';
import { ignoreMissing } from '@das/kernel';
import { createId } from '@das/platform/basics';

const markPrefix = 'deleted:';
const logIndexFile = 'log-index';

/** The workspace of a job, or the ID of a job that was deleted. */
export type SeriesEntry = { readonly workspace: string } | { readonly deleted: string };

/**
 * The order of the jobs of one series (ADR 26). Each job has a link whose name is its number. The creation of a link is atomic, also on a
 * network file system. So of two jobs that start at once, exactly one sees the other. All methods throw file system errors.
 */
export class SeriesFolder {
  constructor(private readonly path: string) {}

  /** Adds a job. Returns its number, and the numbers of the earlier jobs, newest first. */
  async add(workspace: string): Promise<{ readonly number: number; readonly earlier: number[] }> {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    for (;;) {
      const earlier = await this.#list();
      const number = (earlier[0] ?? 0) + 1;
      try {
        await symlink(workspace, join(this.path, `${number}`));
        return { number, earlier };
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      }
    }
  }

  /** Makes the added jobs survive a power cut. */
  async flush(): Promise<void> {
    await Promise.all([this.path, dirname(this.path)].map(flushFolder));
  }

  async read(number: number): Promise<SeriesEntry | undefined> {
    const target = await readlink(join(this.path, `${number}`)).catch(ignoreMissing);
    if (target === undefined) return undefined;
    return target.startsWith(markPrefix) ? { deleted: target.slice(markPrefix.length) } : { workspace: target };
  }

  /** Returns the list of the lines that were flushed to the job log of this series, if there is one. */
  readLogIndex(): Promise<string | undefined> {
    return readFile(join(this.path, logIndexFile), 'utf8').catch(ignoreMissing);
  }

  writeLogIndex(text: string): Promise<void> {
    return replaceContendedFile(join(this.path, logIndexFile), text, createId());
  }

  /** Replaces a job by the mark that it was deleted. No search passes a mark, so the older marks go. */
  async mark(number: number, job: string): Promise<void> {
    const fresh = join(this.path, `new.${createId()}`);
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    await symlink(markPrefix + job, fresh);
    await rename(fresh, join(this.path, `${number}`));
    await flushFolder(this.path);
    const numbers = await this.#list();
    if (numbers[0] === number) await rm(join(this.path, logIndexFile), { force: true });
    for (const older of numbers.filter((one) => one < number))
      if ('deleted' in ((await this.read(older)) ?? {})) await rm(join(this.path, `${older}`), { force: true });
  }

  async #list(): Promise<number[]> {
    return (await readdir(this.path))
      .map(Number)
      .filter(Number.isInteger)
      .sort((one, other) => other - one);
  }
}
