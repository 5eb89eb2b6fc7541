/* Applies the options of GNU parallel that shape the output. Import this module only when it is needed: it loads a parser of shell text. */
import { resolve } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import {
  type CommandOutcome,
  type CommandSpec,
  type JobView,
  parseCommandOutcome,
  skippedRangesMax,
} from '@das/contracts';
import type { Context } from '../../context.js';
import {
  type JoblogEntry,
  type ResultPaths,
  formatTimes,
  listLoggedRanges,
  listLoggedTimes,
  nameResultFiles,
  nameResultFolder,
} from '../../core/gnu-options/output-files.js';
import { unescapeText } from '../../core/gnu-options/item-options.js';
import { createTagger } from '../../core/gnu-options/tag-lines.js';
import { type ItemCommand, type ItemRenderer, createItemRenderer } from '../../core/items/render-item.js';
import { UsageError } from '../../core/parse.js';
import type { OutputPlan } from '../../plan/output.js';
import type { GnuPrinting, JobReader } from './command-results.js';
import { JoblogFile, readJoblog, saveResult, toJoblogEntry } from './item-files.js';
import type { Decoration, ReadObject } from './item-printer.js';
import { type JoblogStart, toLogStamp } from './log-stamp.js';

export class GnuOutput implements GnuPrinting {
  #command: ItemCommand = { run: 'shell', text: '' };
  #renderer: ItemRenderer | undefined;
  /** The lines of the joblog that stay. In place, they are known by their times, and otherwise by their numbers. */
  #logged: { readonly times?: ReadonlySet<string>; readonly skip?: CommandSpec['skip'] } = {};

  /** The times of the lines that a crash had lost. */
  readonly #added = new Set<string>();

  private constructor(
    private readonly context: Context,
    private readonly settings: OutputPlan['gnu'],
    private readonly isRetry: boolean,
    private readonly joblog?: JoblogFile,
    /** The text of the joblog, if the job continues it. */
    private readonly continued = '',
    readonly joblogStart?: JoblogStart,
    private readonly lostJobs: ReadonlyMap<string, readonly string[]> = new Map(),
  ) {}

  /**
   * Opens the joblog, so that a wrong path stops the command before its job starts. A retry adds only what the joblog lacks.
   * @throws UsageError, OutputError.
   */
  static async open(context: Context, plan: OutputPlan, isRetry: boolean): Promise<GnuOutput> {
    const { gnu, dryRun, output = '-', resume = false } = plan;
    const { joblog: name, resumeFailed = false } = gnu;
    if (name === undefined) return new GnuOutput(context, gnu, isRetry);
    if (resume && output !== '-')
      throw new UsageError('with --resume and --joblog, -o would replace its file without the skipped items', {
        hint: 'append the output with >> FILE in every run, or omit --joblog',
      });
    const path = name.replace(/^\+/, '');
    const { isFile, text } = await readJoblog(path, context.io.cwd);
    const continued = (resume || isRetry) && text !== undefined ? text : '';
    const joblog =
      dryRun === true ? undefined : await JoblogFile.open(path, path === name ? continued : (text ?? ''), context.io);
    const toRanges = (repeatsFailed: boolean) =>
      findSkipped(continued, repeatsFailed).map(([from, to]) => ({ from, to }));
    const lostJobs = new Map<string, readonly string[]>();
    const start: JoblogStart = {
      path: resolve(context.io.cwd, path),
      stamp: text === undefined ? undefined : toLogStamp(text),
      isResumed: resume,
      keepsFailed: !resumeFailed,
      readNumbers: () => ({ succeeded: toRanges(true), ended: toRanges(false) }),
      addLostJob: (job, results) => lostJobs.set(job, results),
    };
    return new GnuOutput(context, gnu, isRetry, joblog, continued, isFile ? start : undefined, lostJobs);
  }

  /** Returns the line of `--dry-run` for a command, or undefined if its item does not run. */
  preview(command: string, json: string, item: number, inputFiles: boolean): string | undefined {
    if (this.#hasNumber(item)) return undefined;
    return decodeExactly(
      Buffer.from(createTagger(this.decorate({ inputFiles }, json, item).tag)(encodeExactly(command))),
    );
  }

  get writesFiles(): boolean {
    return this.joblog !== undefined || this.settings.resultsDir !== undefined;
  }

  /** Learns the command of the job, and returns the fields that its submission needs. @throws UsageError. */
  prepare(command: ItemCommand, isInPlace: boolean): Partial<CommandSpec> {
    const { lineBuffer, resultsDir, resumeFailed = false } = this.settings;
    if (command.values?.count === 0 && resultsDir?.includes('{#}') === false)
      throw new UsageError('--results would write all items into one folder, because they have no values', {
        hint: `write --results '${resultsDir.replace(/\/$/, '')}/{#}/'`,
      });
    this.#command = command;
    if (this.continued !== '')
      this.#logged = isInPlace
        ? { times: listLoggedTimes(this.continued) }
        : { skip: findSkipped(this.continued, resumeFailed || this.isRetry) };
    return { timed: true, live: resultsDir === undefined ? lineBuffer : undefined, skip: this.#logged.skip };
  }

  /** As in GNU parallel, `--resume` prints only the items that the joblog lacks. */
  hideLogged(outcome: CommandOutcome): CommandOutcome {
    return !this.isRetry && this.#isLogged(outcome)
      ? { ...outcome, output: { ...outcome.output, skipped: true } }
      : outcome;
  }

  decorate({ inputFiles }: Pick<JobView, 'inputFiles'>, json: string, item: number, slot?: number): Decoration {
    const { tagString = '', verbose, traces } = this.settings;
    const renderer = this.#getRenderer(inputFiles);
    const tag = encodeExactly(
      tagString === '' ? '' : `${renderer.fillText(unescapeText(tagString), json, item + 1, slot)}\t`,
    );
    const line = (verbose ?? traces) && encodeExactly(`${renderer.formatCommand(json, item + 1, slot)}\n`);
    return {
      tag,
      heads: line ? { stdout: verbose ? createTagger(tag)(line) : undefined, stderr: traces ? line : undefined } : {},
    };
  }

  async writeFiles(job: JobView, readJob: (job: string) => JobReader, readObject: ReadObject): Promise<void> {
    const [{ io }, { resultsDir }] = [this.context, this.settings];
    const renderer = this.#getRenderer(job.inputFiles);
    try {
      await this.joblog?.begin();
      await this.#addLostLines(job, readJob);
      const { batches, readItem } = readJob(job.id);
      for await (const outcomes of batches) {
        for (const outcome of resultsDir === undefined ? [] : outcomes) {
          if (outcome.output.skipped === true) continue;
          const [json, { item, output }] = [await readItem(outcome.item), outcome];
          await saveResult(
            io.cwd,
            this.#nameResult(resultsDir!, renderer, json, item + 1, output.slot),
            outcome,
            readObject,
          );
        }
        await this.#log(job, outcomes, readItem);
      }
    } finally {
      await this.joblog?.close();
    }
  }

  /** The items of the job before can have left the input, for example if the command deletes them. */
  async #addLostLines(job: JobView, readJob: (job: string) => JobReader): Promise<void> {
    for (const [lost, results] of this.lostJobs) {
      const { batches, readItem } = readJob(lost);
      const add = async (outcomes: readonly CommandOutcome[]): Promise<void> => {
        const timed = outcomes.filter(({ output }) => output.startedAt !== undefined);
        for (const { startedAt, runMs } of await this.#log(job, timed, readItem))
          this.#added.add(formatTimes(startedAt, runMs));
      };
      for await (const outcomes of batches) await add(outcomes);
      await add(results.map(parseCommandOutcome));
    }
  }

  /** Appends the lines that the joblog lacks, and returns them. */
  async #log(
    job: JobView,
    outcomes: readonly CommandOutcome[],
    readItem: JobReader['readItem'],
  ): Promise<JoblogEntry[]> {
    const entries: JoblogEntry[] = [];
    for (const outcome of this.joblog === undefined ? [] : outcomes) {
      const { startedAt = 0, runMs = 0, slot } = outcome.output;
      if (this.#isLogged(outcome) || this.#added.has(formatTimes(startedAt, runMs))) continue;
      const command = this.#getRenderer(job.inputFiles).formatCommand(
        await readItem(outcome.item),
        outcome.item + 1,
        slot,
      );
      entries.push(toJoblogEntry(outcome, command, job.contact, this.context.clock.now()));
    }
    await this.joblog?.append(entries);
    return entries;
  }

  /** An item that was skipped without times has not run in this series, so it gets no line. */
  #isLogged({ item, output: { startedAt, runMs = 0, skipped } }: CommandOutcome): boolean {
    if (startedAt === undefined) return skipped === true || this.#hasNumber(item);
    return this.#logged.times?.has(formatTimes(startedAt, runMs)) ?? this.#hasNumber(item);
  }

  #hasNumber(item: number): boolean {
    return this.#logged.skip?.some(([from, to]) => from <= item && item < to) === true;
  }

  #nameResult(given: string, renderer: ItemRenderer, json: string, number: number, slot?: number): ResultPaths {
    const filled = renderer.fillText(given, json, number, slot);
    if (filled !== given) return nameResultFiles(filled);
    const { groupedLists: period = Infinity } = this.settings;
    const names = this.#command.values?.names;
    const pairs = renderer
      .listValues(json)
      .map((value, at) => [names?.[at % period] ?? String((at % period) + 1), value] as const);
    return nameResultFolder(given, pairs);
  }

  #getRenderer(inputFiles: boolean | undefined): ItemRenderer {
    return (this.#renderer ??= createItemRenderer({ ...this.#command, inputFiles }));
  }
}

/** @throws UsageError. */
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
