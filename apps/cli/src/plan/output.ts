import type { GnuSettings } from '@das/gnu-options';
import { UsageError, findGiven } from '../core/parse.js';
import type { Complete } from './complete.js';

/** The flags that say where the result and the files of a job go. */
export interface Downloads {
  readonly output?: string | undefined;
  readonly outputDir?: string | undefined;
  readonly withItems?: boolean | undefined;
  readonly rawCells?: boolean | undefined;
  readonly overwrite?: boolean | undefined;
}

/** The output of a job, its destination, and its timing. */
export interface OutputPlan extends Downloads {
  readonly follow?: boolean | undefined;
  readonly unordered?: boolean | undefined;
  readonly partial?: boolean | undefined;
  readonly detach?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
  readonly outputFormat?: string | undefined;
  /** With a joblog, this job option also decides what is printed. */
  readonly resume?: boolean | undefined;
  readonly gnu: Omit<GnuSettings, 'itemOptions'>;
}

/** The flags of `das run`, `retry` and `results` that shape the output. */
export type OutputFlags = Partial<OutputPlan>;

/** @throws UsageError if two flags exclude each other. */
export function planOutput(flags: OutputFlags): Complete<OutputPlan> {
  const { output, outputDir, withItems, overwrite, unordered, partial, detach, dryRun, outputFormat, resume } = flags;
  const other = findGiven({ '--partial': partial, '--with-items': withItems, '--detach': detach });
  if (unordered === true && other !== undefined) throw createPairError('--unordered', other);
  if (flags.follow === true && partial === true) throw createPairError('--partial', '--follow');
  if (flags.follow === true && detach === true)
    throw new UsageError('--follow cannot be used with --detach', {
      field: '--follow',
      hint: 'use `das results ID --follow`',
    });
  const follow = flags.follow ?? unordered;
  const gnu = flags.gnu ?? {};
  return {
    output,
    outputDir,
    withItems,
    rawCells: flags.rawCells,
    overwrite,
    follow,
    unordered,
    partial,
    detach,
    dryRun,
    outputFormat,
    resume,
    gnu,
  };
}

const createPairError = (field: string, other: string): UsageError =>
  new UsageError(`${field} and ${other} cannot be combined`, { field, expected: 'one of them' });

/** Returns whether the person has said where the result or the files go, or in which form. */
export const namesDownloads = ({ output, outputDir, withItems }: Downloads): boolean =>
  (output ?? outputDir ?? withItems) !== undefined;
