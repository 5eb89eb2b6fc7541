/* Applies the options of GNU parallel that shape the output. Import this module only when it is needed: it loads a parser of shell text. */
import { decodeExactly, encodeExactly } from '@das/bundles';
import type { CommandOutcome, CommandSpec, JobView } from '@das/contracts';
import { type ResultPaths, nameResultFiles, nameResultFolder, unescapeText, createTagger } from '@das/gnu-options';
import type { JoblogStart } from '@das/workspace-client';
import type { Context } from '../../context.js';
import { type ItemCommand, type ItemRenderer, createItemRenderer } from '../../core/items/render-item.js';
import { UsageError } from '../../core/parse.js';
import type { OutputPlan } from '../../plan/output.js';
import type { GnuPrinting, JobReader, OutputSource } from './command-results.js';
import { saveResult, toJoblogEntry } from './item-files.js';
import type { Decoration, ReadObject } from './item-printer.js';
import { Joblog, type ToEntry } from './joblog.js';

export class GnuOutput implements GnuPrinting {
  #command: ItemCommand = { run: 'shell', text: '' };
  #renderer: ItemRenderer | undefined;
  #beginning: Promise<void> | undefined;
  /** The number of items that have failed in an earlier job, and that this one has skipped. */
  skippedFailures = 0;

  private constructor(
    private readonly context: Context,
    private readonly settings: OutputPlan['gnu'],
    private readonly isResubmission: boolean,
    readonly joblog?: Joblog,
  ) {}

  /**
   * Opens the joblog, so that a wrong path stops the command before its job starts. A resubmission adds only what the joblog lacks.
   * @throws UsageError, OutputError.
   */
  static async open(context: Context, plan: OutputPlan, isResubmission: boolean): Promise<GnuOutput> {
    const { gnu, output = '-', resume = false } = plan;
    const { joblog: name } = gnu;
    if (name === undefined) return new GnuOutput(context, gnu, isResubmission);
    if (resume && output !== '-')
      throw new UsageError('with --resume and --joblog, -o would replace its file without the skipped items', {
        hint: 'append the output with >> FILE in every run, or omit --joblog',
      });
    return new GnuOutput(context, gnu, isResubmission, await Joblog.open(name, plan, isResubmission, context.io));
  }

  get joblogStart(): JoblogStart | undefined {
    return this.joblog?.start;
  }

  /** Returns the line of `--dry-run` for a command, or undefined if its item does not run. */
  preview(command: string, json: string, item: number, inputFiles: boolean): string | undefined {
    if (this.joblog?.skipsNumber(item) === true) return undefined;
    return decodeExactly(
      Buffer.from(createTagger(this.decorate({ inputFiles }, json, item).tag)(encodeExactly(command))),
    );
  }

  get writesFiles(): boolean {
    return this.joblog !== undefined || this.settings.resultsDir !== undefined;
  }

  /** Learns the command of the job, and returns the fields that its submission needs. @throws UsageError. */
  prepare(command: ItemCommand, isWorkspaceJob: boolean): Partial<CommandSpec> {
    const { lineBuffer, resultsDir } = this.settings;
    if (command.values?.count === 0 && resultsDir?.includes('{#}') === false)
      throw new UsageError('--results would write all items into one folder, because they have no values', {
        hint: `write --results '${resultsDir.replace(/\/$/, '')}/{#}/'`,
      });
    this.#command = command;
    const skip = isWorkspaceJob ? undefined : this.joblog?.skipByNumbers();
    return { timed: true, live: resultsDir === undefined ? lineBuffer : undefined, skip };
  }

  /** As in GNU parallel, `--resume` prints only the items that the joblog lacks. */
  hideLogged(outcome: CommandOutcome): CommandOutcome {
    return !this.isResubmission && this.joblog?.wasLogged(outcome) === true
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

  async begin(job: JobView, source: OutputSource): Promise<void> {
    await (this.#beginning ??= this.joblog?.begin(source, this.#createEntryMaker(job)));
  }

  async writeFiles(job: JobView, source: OutputSource): Promise<void> {
    try {
      await this.begin(job, source);
      const reader = source.readJob(job.id);
      let count = 0;
      for await (const outcomes of reader.batches) {
        this.skippedFailures += outcomes.filter((outcome) => this.joblog?.isSkippedFailure(outcome)).length;
        await this.#saveResults(job, outcomes, reader, source.readObject);
        const printed = Math.max(0, (await source.waitForOutput(count + outcomes.length)) - count);
        await this.joblog?.append(outcomes.slice(0, printed), reader, this.#createEntryMaker(job));
        count += outcomes.length;
      }
      if ((await source.waitForOutput(count)) === count) this.joblog?.markComplete();
    } finally {
      await this.close();
    }
  }

  /** Must also be called if the job is refused. */
  async close(): Promise<void> {
    await this.joblog?.close();
  }

  async #saveResults(
    job: JobView,
    outcomes: readonly CommandOutcome[],
    { readItem }: JobReader,
    readObject: ReadObject,
  ): Promise<void> {
    const { resultsDir } = this.settings;
    if (resultsDir === undefined) return;
    const renderer = this.#getRenderer(job.inputFiles);
    for (const outcome of outcomes) {
      const { item, output } = outcome;
      if (output.skipped === true) continue;
      const paths = this.#nameResult(resultsDir, renderer, await readItem(item), item + 1, output.slot);
      await saveResult(this.context.io.cwd, paths, outcome, readObject);
    }
  }

  #createEntryMaker({ inputFiles, contact }: JobView): ToEntry {
    return async (outcome, { readItem }) => {
      const { item, output } = outcome;
      const command = this.#getRenderer(inputFiles).formatCommand(await readItem(item), item + 1, output.slot);
      return toJoblogEntry(outcome, command, contact, this.context.clock.now());
    };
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
