import { mkdirSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { AttemptRef } from '@das/contracts';
import { createFileSync } from '@das/atomic-fs';
import { type JobId, parseJobId } from '@das/kernel';

/**
 * Minimum age of a start marker before it is deleted (ms). The leader may repeat an assignment for a few seconds after the job has ended. The
 * marker must still exist then, so that the command does not run again.
 */
const keptMs = 24 * 3_600_000;
/** Maximum number of markers that are checked in one call. */
const checkedMax = 1_000;
const outputEnding = '.output';
/** Content of the marker's file if the attempt will never start. The files of all other markers are empty. */
const prevented = 'prevented';

/**
 * Ensures that a command never runs twice. Before the command starts, its attempt is marked: a file with the name of the attempt is
 * created and synced. An attempt cannot be marked a second time, even after a restart of the service.
 */
export class StartMarkers {
  /** Number of markers that {@link deleteOld} has checked. The next call continues after them. */
  #checked = 0;

  constructor(private readonly folder: string) {}

  /** Creates the folder if necessary. Deletes the output files that remained when the service last stopped. */
  open(): void {
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(this.folder))
      if (name.endsWith(outputEnding)) rmSync(join(this.folder, name), { force: true });
  }

  /** Deletes old start markers of ended jobs. `now` is in ms since 1970. `hasEnded` asks the store whether a job has ended. */
  async deleteOld(now: number, hasEnded: (job: JobId) => Promise<boolean>): Promise<void> {
    const names = (await readdir(this.folder)).filter((name) => !name.endsWith(outputEnding));
    const start = this.#checked % Math.max(1, names.length);
    const end = this.#checked + checkedMax;
    for (const name of [...names.slice(start), ...names.slice(0, start)]) {
      const path = join(this.folder, name);
      if (now - (await stat(path)).mtimeMs < keptMs) continue;
      if (await hasEnded(parseJobId(name.slice(0, name.indexOf('.'))))) await rm(path, { force: true });
      if (++this.#checked >= end) return;
    }
  }

  /**
   * Marks an attempt before its start. Returns false if it was marked before.
   * @throws the system error if the disk rejects the file. In this case, the attempt must not run.
   */
  mark(attempt: AttemptRef): boolean {
    return createFileSync(this.#getPath(attempt), '');
  }

  /**
   * Marks an attempt, so that it can never start. Returns false if the attempt may have started already. Can be called more than once,
   * also after a restart of the service.
   * @throws the system error if the disk rejects the file.
   */
  preventStart(attempt: AttemptRef): boolean {
    const path = this.#getPath(attempt);
    return createFileSync(path, prevented) || readFileSync(path, 'utf8') === prevented;
  }

  /** Returns the path of the file for the output of an attempt. */
  getOutputPath(attempt: AttemptRef): string {
    return `${this.#getPath(attempt)}${outputEnding}`;
  }

  #getPath({ job, generation, part, attempt }: AttemptRef): string {
    return join(this.folder, `${job}.${generation}.${part.replaceAll(':', '-')}.${attempt}`);
  }
}
