/* The file of `--joblog` during one job. */
import { resolve } from 'node:path';
import {
  type CommandOutcome,
  type CommandSpec,
  type Ranges,
  type Series,
  identifyRun,
  includesItem,
  parseCommandOutcome,
  skippedRangesMax,
} from '@das/contracts';
import { type LogChanges, type JoblogEntry, LoggedRuns, listLoggedRanges } from '@das/gnu-options';
import { type JoblogStart, toLogStamp } from '@das/workspace-client';
import { UsageError } from '../../core/parse.js';
import type { OutputPlan } from '../../plan/output.js';
import type { ProcessIo } from '../../process-io.js';
import type { JobReader, OutputSource } from './command-results.js';
import { JoblogFile, readJoblog } from './item-files.js';
import { type SlotCommand, checkLogNumbers } from './log-numbers.js';

/** Returns the line for an item of the job that `reader` reads. */
export type ToEntry = (outcome: CommandOutcome, reader: JobReader) => Promise<JoblogEntry>;

interface Opened extends Pick<JoblogStart, 'path' | 'stamp' | 'isResumed' | 'keepsFailed'> {
  /** False for a device and a pipe. */
  readonly isFile: boolean;
  /** The text that stays in the file. */
  readonly kept: string;
  /** The same text, if the job skips its items. */
  readonly continued: string;
}

const contains = (ranges: CommandSpec['skip'], item: number): boolean =>
  ranges?.some(([from, to]) => from <= item && item < to) === true;

/** In a workspace job, a line is known by its run, and in a sandbox by its number. All methods throw UsageError and OutputError. */
export class Joblog {
  #runs = new LoggedRuns('');
  #skipped: CommandSpec['skip'];
  #succeeded: CommandSpec['skip'];
  #hasAllLines = false;
  /** Yields the command of each item of the job. */
  listCommands: (() => AsyncIterable<SlotCommand>) | undefined;
  /** The earlier jobs whose lines may be missing, oldest first, with the results that only their journals have. */
  readonly #lostJobs = new Map<string, { readonly results: readonly string[]; readonly unflushed: Ranges }>();

  private constructor(
    private readonly file: JoblogFile | undefined,
    private readonly opened: Opened,
  ) {}

  /** A name that begins with `+` appends to its file. */
  static async open(name: string, plan: OutputPlan, isResubmission: boolean, io: ProcessIo): Promise<Joblog> {
    const { gnu, dryRun, resume: isResumed = false } = plan;
    const path = name.replace(/^\+/, '');
    const { isFile, text } = await readJoblog(path, io.cwd);
    const continued = (isResumed || isResubmission) && text !== undefined ? text : '';
    const kept = path === name ? continued : (text ?? '');
    const file = dryRun === true ? undefined : await JoblogFile.open(path, kept, io);
    const stamp = text === undefined ? undefined : toLogStamp(text);
    const keepsFailed = gnu.resumeFailed !== true && !isResubmission;
    return new Joblog(file, { path: resolve(io.cwd, path), stamp, isResumed, keepsFailed, isFile, kept, continued });
  }

  /** The log as its series sees it. Undefined unless it is a file. */
  get start(): JoblogStart | undefined {
    if (!this.opened.isFile) return undefined;
    return {
      ...this.opened,
      readNumbers: () => this.#readNumbers(),
      checkNumbers: () => this.checkNumbers(),
      addLostJob: (job, results, unflushed = []) => this.#lostJobs.set(job, { results, unflushed }),
      useIndex: (index) => this.#useIndex(index),
      describeEnd: () => ({ index: this.#runs.formatIndex(), lacksLines: !this.#hasAllLines }),
    };
  }

  /** For a job without a series: returns the items that it skips. */
  skipByNumbers(): CommandSpec['skip'] {
    const { continued, keepsFailed } = this.opened;
    if (continued === '') return undefined;
    this.#skipped = findSkipped(continued, !keepsFailed);
    this.#succeeded = listLoggedRanges(continued, true);
    return this.#skipped;
  }

  /** Whether the job skips the items of existing lines. */
  get isContinued(): boolean {
    return this.opened.continued !== '';
  }

  /** Checks that the numbers of the lines still mean the same items. */
  async checkNumbers(): Promise<void> {
    if (this.listCommands !== undefined) await checkLogNumbers(this.opened.continued, this.listCommands());
  }

  skipsNumber(item: number): boolean {
    return contains(this.#skipped, item);
  }

  /** Returns whether an item needs no line. One that was skipped without times has not run in this series. */
  wasLogged(outcome: CommandOutcome): boolean {
    const { startedAt, skipped = false } = outcome.output;
    return this.skipsNumber(outcome.item) || (startedAt === undefined ? skipped : this.#runs.wasLogged(outcome));
  }

  isSkippedFailure({ item, output: { skipped, exitCode } }: CommandOutcome): boolean {
    return this.skipsNumber(item) ? !contains(this.#succeeded, item) : skipped === true && Boolean(exitCode);
  }

  /**
   * Prints and logs the items that earlier jobs have finished, but not logged. They can have left the input, for example if the command
   * deletes them. This job prints the results that it has kept itself, in their order.
   */
  async begin(source: OutputSource, toEntry: ToEntry): Promise<void> {
    await this.file?.begin();
    let kept: ReadonlySet<string | undefined> | undefined;
    for (const [job, { results, unflushed }] of this.#lostJobs) {
      const reader = source.readJob(job);
      const add = async (outcomes: readonly CommandOutcome[]): Promise<void> => {
        const lost = outcomes.filter((outcome) => outcome.output.startedAt !== undefined && this.#needsLine(outcome));
        if (lost.length === 0) return;
        kept ??= await listPrintedRuns(source);
        const others = lost.filter(
          ({ item, output }) => !kept!.has(identifyRun(output)) && !includesItem(unflushed, item),
        );
        await reader.print(others);
        await this.append(others, reader, toEntry);
      };
      for await (const outcomes of reader.batches) await add(outcomes);
      await add(results.map(parseCommandOutcome));
    }
  }

  /** Appends the lines that the log lacks. */
  async append(outcomes: readonly CommandOutcome[], reader: JobReader, toEntry: ToEntry): Promise<void> {
    const missing = outcomes.filter((outcome) => this.#needsLine(outcome));
    const entries: JoblogEntry[] = [];
    for (const outcome of missing) entries.push(await toEntry(outcome, reader));
    await this.file?.append(entries);
    for (const [at, outcome] of missing.entries()) this.#runs.add(outcome, entries[at]!.startedAt);
  }

  /** Records that each finished item has its line. */
  markComplete(): void {
    this.#hasAllLines = true;
  }

  async close(): Promise<void> {
    await this.file?.close();
  }

  #needsLine(outcome: CommandOutcome): boolean {
    return !this.wasLogged(outcome) && !this.#runs.isAdded(outcome);
  }

  #useIndex(index: string | undefined): LogChanges {
    this.#runs = new LoggedRuns(this.opened.kept, index);
    return this.#runs.changes;
  }

  #readNumbers(): Series['logged'] {
    const toRanges = (repeatsFailed: boolean) =>
      findSkipped(this.opened.continued, repeatsFailed).map(([from, to]) => ({ from, to }));
    return { succeeded: toRanges(true), ended: toRanges(false) };
  }
}

async function listPrintedRuns(source: OutputSource): Promise<Set<string | undefined>> {
  const runs = new Set<string | undefined>();
  for await (const outcomes of source.readStored())
    for (const { output } of outcomes) if (output.skipped !== true) runs.add(identifyRun(output));
  return runs;
}

function findSkipped(log: string, repeatsFailed: boolean): Array<[number, number]> {
  let ranges;
  try {
    ranges = listLoggedRanges(log, repeatsFailed);
  } catch (thrown) {
    throw new UsageError(`line ${(thrown as RangeError).message} of the joblog is not valid`, {
      field: '--joblog',
      hint: 'correct or remove that line',
    });
  }
  if (ranges.length <= skippedRangesMax) return ranges;
  throw new UsageError(`the joblog has more than ${skippedRangesMax} gaps`, {
    field: '--joblog',
    hint: 'continue the earlier job with `das retry`',
  });
}
