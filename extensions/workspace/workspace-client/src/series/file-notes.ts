/* Names the items whose files the person must look at, with the line that runs them (ADR 26). */
import { relative } from 'node:path';
import type { JobView } from '@das/contracts';
import { parseTime, formatCount } from '@das/kernel';
import { type NamedFile, NamedFiles } from '@das/local-workspaces';
import { hasKeptItems } from './abandoned-jobs.js';
import { type InDoubtItem, type InDoubtContext, mayRepeat, readInDoubtItems } from './in-doubt-items.js';
import { formatNames, replaceControlCharacters } from './names.js';
import { formatRerunLine } from './rerun-line.js';
import { type EarlierRun, readItems, readResultTimes, readRuns } from './result-times.js';

export interface FileChanges {
  readonly notes: readonly string[];
  /** Set if kept results belong to an earlier content of their input, and the person has not accepted that. */
  readonly outdated?: { readonly message: string; readonly advice: string } | undefined;
}

/** A larger comparison would delay the output for seconds. */
const compared = { itemsMax: 100_000, jobsMax: 200 };
const namedMax = 10;

export interface FileNotesContext extends InDoubtContext {
  /** The folder of the person. */
  readonly cwd: string;
}

const getChangeTime = ({ stats }: NamedFile): number => (stats.isFile() ? Number(stats.ctimeMs) : 0);
const showItem = (item: unknown): string =>
  replaceControlCharacters((typeof item === 'string' ? item : JSON.stringify(item)).slice(0, 200));

/** All methods throw file system errors, and the errors of requests. */
export class FileNotes {
  readonly #files: NamedFiles;

  constructor(
    private readonly context: FileNotesContext,
    private readonly job: JobView,
  ) {
    this.#files = new NamedFiles(context.manifest, job.inputFiles === true);
  }

  /** Names the files that have changed after the results that the job has kept. A corrected program keeps them on purpose. */
  async findChanges(): Promise<FileChanges> {
    const { earlier, manifest } = this.context;
    const runs = await readRuns(this.context, earlier.slice(0, compared.jobsMax));
    if (!runs.some(({ view }) => view.items.committed > 0)) return { notes: [] };
    const scripts = this.#listChangedScripts(runs);
    if (manifest.code.command?.values?.blocks !== undefined) return { notes: scripts };
    if (runs.reduce((sum, { view }) => sum + view.items.total, this.job.items.total) > compared.itemsMax)
      return {
        notes: [...scripts, 'these jobs have too many items to look for files that have changed after their result'],
      };
    const older = `changed files are only found for the results of the newest ${compared.jobsMax} jobs`;
    const notes = [...scripts, ...(earlier.length > compared.jobsMax ? [older] : [])];
    return { notes, outdated: await this.#findChangedItems(runs) };
  }

  #listChangedScripts(runs: readonly EarlierRun[]): string[] {
    // No result is older than the last job that has started over with at least as many items.
    const fresh = runs.findIndex(({ view }) => !hasKeptItems(view) && view.items.total >= (this.job.keptItems ?? 0));
    const since = runs.at(fresh)?.startedAt ?? Infinity;
    // The items themselves can write to a file that their command names, such as a database.
    const isBetweenJobs = (at: number): boolean =>
      at > since &&
      at < parseTime(this.job.createdAt) &&
      !runs.some(({ startedAt, endedAt }) => startedAt <= at && at <= endedAt);
    const changed = [...this.#files.findFixedInputs(), ...this.#files.findCommandModules()].filter((file) =>
      isBetweenJobs(getChangeTime(file)),
    );
    const names = new Set(changed.map(({ path }) => relative(this.context.manifest.folder, path)));
    return [...names].map(
      (name) => `${name} has changed after kept items ran; to run all items again: das retry ${this.job.id} --all`,
    );
  }

  async #findChangedItems(runs: readonly EarlierRun[]): Promise<FileChanges['outdated']> {
    const { client } = this.context;
    const since = Math.min(...runs.map(({ startedAt }) => startedAt));
    const changeTimes = new Map<string, number>();
    for (const [item, text] of (await readItems(client, this.job)).entries()) {
      const at = this.#files.findInputs(text, item).reduce((latest, file) => Math.max(latest, getChangeTime(file)), 0);
      if (at > since && at < parseTime(this.job.createdAt)) changeTimes.set(text, at);
    }
    const lagMs = client.clock.now() - parseTime(this.job.createdAt);
    const resultTimes = await readResultTimes(client, runs, [...changeTimes.keys()], lagMs);
    const changed = [...changeTimes].filter(([text, at]) => at > (resultTimes.get(text) ?? Infinity));
    const items = changed.map(([text]) => this.#files.parse(text));
    if (items.length === 0) return undefined;
    const names = formatNames(items.map(showItem), namedMax);
    return {
      message: `the input of ${formatCount(items.length, 'kept item')} has changed after the result: ${names}`,
      advice: `to get new results, ${this.#formatAdvice(items)}`,
    };
  }

  /** Names the items of the ended job that have failed without a run, with their files and the command that runs them. */
  async listInDoubt(): Promise<string[]> {
    const { id } = this.job;
    const { doubts, total } = await readInDoubtItems(this.context, this.job);
    const repeatable = doubts.filter(mayRepeat);
    const others = doubts.filter((doubt) => !mayRepeat(doubt)).slice(0, namedMax);
    const unnamed = total - repeatable.length - others.length;
    const rest = `${formatCount(unnamed, 'more item')} may have finished; to list all: das failures ${id} --json`;
    return [
      ...others.map((doubt) => this.#describeInDoubtItem(doubt)),
      ...(unnamed > 0 ? [rest] : []),
      ...(repeatable.length > 0 ? this.#describeRepeatable(repeatable) : []),
    ];
  }

  #describeInDoubtItem({ number, item, missing }: InDoubtItem): string {
    const required = missing.map((path) => path.replace(`${this.context.manifest.folder}/`, './'));
    return `check item ${number + 1}, ${showItem(item)}. If it has not finished, restore its input and ${this.#formatAdvice([item], required)}`;
  }

  #describeRepeatable(doubts: readonly InDoubtItem[]): string[] {
    const paths = new Set(doubts.flatMap(({ changed }) => changed));
    const names = [...paths].map((path) => showItem(relative(this.context.cwd, path)));
    return [
      `${formatCount(doubts.length, 'interrupted item')} may have finished, because these files have changed: ${names.join(', ')}`,
      `if these files are outputs, or you have restored them, run: das retry ${this.job.id} --in-doubt`,
    ];
  }

  #formatAdvice(items: readonly unknown[], required?: readonly string[]): string {
    const line = formatRerunLine(this.context.manifest, items, this.context.cwd, required);
    const only = items.length === 1 ? 'this item' : 'these items';
    // A script can read a variable that the person has set only for this command.
    return line === undefined
      ? `run your line with only ${only}, and without --resume`
      : `set the same variables as for this job, then run: ${line}`;
  }
}
