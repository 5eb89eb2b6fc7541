/*
 * A job survives its client, for example after a crash or `das down`. Its joblog then lacks finished items, which `--resume` would repeat.
 * So a file next to the joblog names the job until its last line is written.
 */
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { UsageError } from '../../core/parse.js';

export class JoblogMarker {
  readonly #name: string;
  readonly #path: string;

  private constructor(joblog: string, cwd: string) {
    this.#name = `${joblog}.running`;
    this.#path = resolve(cwd, this.#name);
  }

  /** Returns undefined for a device or a pipe, from which no job can resume. */
  static async find(joblog: string, cwd: string): Promise<JoblogMarker | undefined> {
    if (/^(-$|\/(dev\/(fd\/|std)|proc\/))/.test(joblog)) return undefined;
    const found = await stat(resolve(cwd, joblog)).catch(() => undefined);
    return found?.isFile() === true ? new JoblogMarker(joblog, cwd) : undefined;
  }

  /** @throws UsageError if the joblog may lack finished items. */
  async check(): Promise<void> {
    const job = await this.#readJob();
    if (job === undefined) return;
    throw new UsageError(`the joblog may lack finished items, because it has not seen the end of job ${job}`, {
      field: '--joblog',
      hint:
        `\`das results ${job}\` waits for that job, and \`das retry ${job}\` runs what is missing; ` +
        `to repeat all items that the joblog lacks, delete ${this.#name}`,
    });
  }

  /** A file of the person with this name stays unchanged. */
  async set(job: string, note: (message: string) => void): Promise<void> {
    await this.clear();
    await writeFile(this.#path, `${job}\n`, { flag: 'wx' }).catch((thrown: unknown) =>
      note(`--resume will not notice if the joblog stays incomplete: ${getErrorMessage(thrown)}`),
    );
  }

  async clear(): Promise<void> {
    if ((await this.#readJob()) !== undefined) await rm(this.#path, { force: true });
  }

  async #readJob(): Promise<string | undefined> {
    return /^(j-\w+)\n$/.exec(await readFile(this.#path, 'latin1').catch(() => ''))?.[1];
  }
}
