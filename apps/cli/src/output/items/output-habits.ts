/* Applies the options of GNU parallel that shape the output. Import this module only when it is needed: it loads a parser of shell text. */
import { decodeExactly, encodeExactly } from '@das/bundles';
import { type CommandOutcome, type CommandSpec, type JobView, skippedRangesMax } from '@das/contracts';
import type { Context } from '../../context.js';
import {
  type ResultPaths,
  listLoggedRanges,
  nameResultFiles,
  nameResultFolder,
} from '../../core/habits/habit-files.js';
import { unescapeText } from '../../core/habits/item-options.js';
import { createTagger } from '../../core/habits/tag-lines.js';
import { type ItemCommand, type ItemRenderer, createItemRenderer } from '../../core/items/render-item.js';
import { UsageError } from '../../core/parse.js';
import type { HabitPrinting, PrintOptions } from './command-results.js';
import { JoblogFile, readJoblog, saveResult, toJoblogEntry } from './item-files.js';
import type { Decoration, ReadObject } from './item-printer.js';
import { JoblogMarker } from './joblog-marker.js';

type Options = PrintOptions & {
  readonly resume?: boolean;
  readonly dryRun?: boolean;
};

export class OutputHabits implements HabitPrinting {
  #command: ItemCommand = { run: 'shell', text: '' };
  #renderer: ItemRenderer | undefined;

  private constructor(
    private readonly context: Context<Options>,
    private readonly joblog: JoblogFile | undefined,
    private readonly marker: JoblogMarker | undefined,
    private readonly skip: CommandSpec['skip'],
  ) {}

  /**
   * Opens the joblog, so that a wrong path stops the command before its job starts. A retry adds only what the joblog lacks.
   * @throws UsageError, OutputError.
   */
  static async open(context: Context<Options>, isRetry: boolean): Promise<OutputHabits> {
    const { joblog: name, dryRun, output = '-', resume = false, resumeFailed = false } = context.options;
    if (name === undefined) return new OutputHabits(context, undefined, undefined, undefined);
    if (resume && output !== '-')
      throw new UsageError('with --resume and --joblog, -o would replace its file without the skipped items', {
        hint: 'append the output with >> FILE in every run, or omit --joblog',
      });
    const path = name.replace(/^\+/, '');
    const earlier = await readJoblog(path, context.io.cwd);
    const kept = resume || isRetry || path !== name ? earlier : '';
    const joblog = dryRun === true ? undefined : await JoblogFile.open(path, kept, context.io);
    const marker = await JoblogMarker.find(path, context.io.cwd);
    if (resume && earlier !== '') await marker?.check();
    const skip = (resume || isRetry) && earlier !== '' ? findSkipped(earlier, resumeFailed || isRetry) : undefined;
    return new OutputHabits(context, joblog, marker, skip);
  }

  /** Returns the line of `--dry-run` for a command, or undefined if its item does not run. */
  preview(command: string, json: string, item: number, inputFiles: boolean): string | undefined {
    if (this.#isLogged(item)) return undefined;
    return decodeExactly(
      Buffer.from(createTagger(this.decorate({ inputFiles }, json, item).tag)(encodeExactly(command))),
    );
  }

  get writesFiles(): boolean {
    return this.joblog !== undefined || this.context.options.resultsDir !== undefined;
  }

  /** Learns the command of the job, and returns the fields that its submission needs. @throws UsageError. */
  prepare(command: ItemCommand): Partial<CommandSpec> {
    const { lineBuffer, resultsDir } = this.context.options;
    if (command.values?.count === 0 && resultsDir?.includes('{#}') === false)
      throw new UsageError('--results would write all items into one folder, because they have no values', {
        hint: `write --results '${resultsDir.replace(/\/$/, '')}/{#}/'`,
      });
    this.#command = command;
    return { timed: true, live: resultsDir === undefined ? lineBuffer : undefined, skip: this.skip };
  }

  decorate({ inputFiles }: Pick<JobView, 'inputFiles'>, json: string, item: number, slot?: number): Decoration {
    const { tagString = '', verbose, traces } = this.context.options;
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

  async writeFiles(
    job: JobView,
    batches: AsyncIterable<CommandOutcome[]>,
    readItem: (item: number) => Promise<string>,
    readObject: ReadObject,
  ): Promise<void> {
    const { io, clock, options } = this.context;
    const renderer = this.#getRenderer(job.inputFiles);
    try {
      await this.marker?.set(job.id, this.context.note);
      await this.joblog?.begin();
      for await (const outcomes of batches) {
        const entries = [];
        for (const outcome of outcomes.filter(({ output }) => output.skipped !== true)) {
          const [json, number] = [await readItem(outcome.item), outcome.item + 1];
          if (options.resultsDir !== undefined)
            await saveResult(
              io.cwd,
              this.#nameResult(options.resultsDir, renderer, json, number, outcome.output.slot),
              outcome,
              readObject,
            );
          if (this.joblog && !this.#isLogged(outcome.item))
            entries.push(
              toJoblogEntry(
                outcome,
                renderer.formatCommand(json, number, outcome.output.slot),
                job.contact,
                clock.now(),
              ),
            );
        }
        await this.joblog?.append(entries);
      }
      await this.marker?.clear();
    } finally {
      await this.joblog?.close();
    }
  }

  #isLogged(item: number): boolean {
    return this.skip?.some(([from, to]) => from <= item && item < to) === true;
  }

  #nameResult(given: string, renderer: ItemRenderer, json: string, number: number, slot?: number): ResultPaths {
    const filled = renderer.fillText(given, json, number, slot);
    if (filled !== given) return nameResultFiles(filled);
    const { groupedLists: period = Infinity } = this.context.options;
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
function findSkipped(log: string, repeatsFailed: boolean): CommandSpec['skip'] {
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
