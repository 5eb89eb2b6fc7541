/* A client lists the earlier jobs that have the same folder, command and parameters (ADR 26). */
import { z } from 'zod';
import { count, digestSchema, jobIdSchema } from '../values/ids.js';
import type { ItemEnding } from '../values/output/item-output.js';
import { type Ranges, formatRanges, rangesSchema } from '../values/ranges.js';

/** Maximum length of each list. A submission with that many jobs stays below the size limit of a specification. */
export const seriesEntriesMax = 10_000;

/** Maximum length of the difference of one job, for the same reason. */
export const differenceCharsMax = 50;

const seriesJobSchema = z.strictObject({
  job: jobIdSchema,
  isOpen: z.boolean().optional().describe('the job counts as open even if it has ended, because it ran a moment ago'),
  difference: z
    .string()
    .max(differenceCharsMax)
    .optional()
    .describe(
      'how the environment has changed since this job; the new job is refused if it would keep one of its results',
    ),
  finished: digestSchema
    .optional()
    .describe('object with results that only journals and records have, as lines of the partial results'),
  interrupted: z
    .array(z.strictObject({ item: count('number of the item'), text: z.string().max(200) }))
    .max(seriesEntriesMax)
    .readonly()
    .optional()
    .describe('items that have started, but not ended'),
  uncertain: rangesSchema.optional().describe('items whose journal is incomplete'),
  unflushed: rangesSchema
    .optional()
    .describe('items whose results do not count, because a power cut can have lost their files'),
  inDoubt: rangesSchema
    .optional()
    .describe('interrupted items whose input file is missing or has changed; they fail instead of running'),
  acceptedDoubts: rangesSchema.optional().describe('items in doubt that the person has checked, and that run again'),
  hasBegunRemotely: z.boolean().optional().describe('a part has begun on a remote node, which keeps no journal'),
});
export type SeriesJob = z.infer<typeof seriesJobSchema>;

export const seriesSchema = z
  .strictObject({
    jobs: z.array(seriesJobSchema).max(seriesEntriesMax).readonly().describe('the earlier jobs, newest first'),
    keepsFailed: z.boolean().optional().describe('`resume` also skips the items that have failed'),
    removedRuns: digestSchema
      .optional()
      .describe(
        'object with a line `startedAt runMs slot` for each result that does not count, because it was removed from the job log',
      ),
    logged: z
      .strictObject({ succeeded: rangesSchema, ended: rangesSchema })
      .optional()
      .describe('the numbers in a job log of another program; `resume` then skips these items and no others'),
  })
  .describe(
    'outside a sandbox: with `resume` and in a retry, the newest job that contains an item decides whether it is done. The job is refused if it would run an item of an open job',
  );
export type Series = z.infer<typeof seriesSchema>;

/** Returns a text that only one run of an item has, in each job that keeps its result. Undefined for a result without times. */
export const identifyRun = ({ startedAt, runMs, slot }: ItemEnding): string | undefined =>
  startedAt === undefined ? undefined : `${startedAt} ${runMs} ${slot}`;

/** Names an item that has started, but not ended. `item` counts from 0. */
export const describeInterrupted = (item: number, text: string, runsAgain: boolean): string =>
  `item ${item + 1} was interrupted${runsAgain ? ' and runs again' : ''}: ${text.replace(/\p{Cc}/gu, ' ')}`;

/** Names the items whose journal is incomplete. */
export const describeUncertain = (items: Ranges, runsAgain: boolean): string =>
  `items ${formatRanges(items)} may have run${runsAgain ? ' before and run again' : ''}, because their journal is incomplete`;

/** Names the items whose files a power cut can have lost. */
export const describeUnflushed = (items: Ranges, runsAgain: boolean): string =>
  `items ${formatRanges(items)} count as interrupted${runsAgain ? ' and run again' : ''}, because the machine stopped before their files were on its disk`;

/** The failure of an interrupted item that must not run again (ADR 26). */
export const inDoubtFailure = {
  code: 'ITEM_IN_DOUBT',
  message:
    'the item was interrupted, and its input file is missing or has changed. It may have finished, so it did not run again',
  hint: 'check its files. If they have only changed, `das retry` with --in-doubt runs it',
} as const;

/** The advice if the cluster cannot know which items are done. Running all of them again could destroy files. */
export const unknownItemsHint = 'check which items are done, and give only the others to das run, without --resume';

/** Returns the failure with which a restore ends an open job outside a sandbox (ADR 19). */
export const createOutdatedFailure = (job: string) =>
  ({
    code: 'JOB_OUTDATED',
    message: `job ${job} was restored from a backup that lacks its end, so its finished items are unknown`,
    hint: unknownItemsHint,
  }) as const;

/** Returns whether a job can have finished more items than the cluster knows. */
export const isOutdated = (job: { readonly failure?: { readonly code: string } | undefined }): boolean =>
  job.failure?.code === 'JOB_OUTDATED';
