import { z } from 'zod';
import { partKindSchema } from './part.js';
import { count, nodeIdSchema } from './values/ids.js';

/*
 * A timeline shows which slot each attempt of a job used, and when. If it has many attempts, it contains bins: sums for periods of equal
 * length. All times come from the clock of the database. An attempt ends when the store records its end. The start is calculated from
 * durations that the node measured.
 */

export const timelineLimits = {
  /** Maximum number of attempts in a timeline without bins. */
  attemptsMax: 20_000,
  /** Maximum number of attempts that a timeline with bins lists one by one. */
  exceptionsMax: 5_000,
  /** Maximum number of values in all bins together. */
  cellsMax: 200_000,
  /** Maximum number of slots with their own lane. If a job uses more slots, each node has one lane. */
  lanesMax: 1_024,
  /** Maximum number of attempts that a timeline with one lane per node lists one by one. */
  wideExceptionsMax: 1_000,
  /** Maximum number of nodes that a request for a timeline selects. */
  selectedNodesMax: 128,
  marksMax: 200,
  /** Maximum number of attempts in one live event `spans`. */
  eventAttemptsMax: 2_000,
  notesMax: 8,
} as const;

/** Outcomes of attempts. The drawing of a timeline has a shape for each of them. */
export const attemptOutcomes = {
  done: 'all items of the attempt are committed',
  step: 'the step is committed',
  again: 'committed, but some of its items run again',
  failed: 'an item or the step failed permanently',
  lost: 'its node became unavailable',
  spare: 'ended without a commit: another attempt was faster, its node returned it, or the job ended',
  running: 'has not ended',
} as const;
export type AttemptOutcome = keyof typeof attemptOutcomes;
const outcomeSchema = z.enum(Object.keys(attemptOutcomes) as [AttemptOutcome, ...AttemptOutcome[]]).describe(
  Object.entries(attemptOutcomes)
    .map(([outcome, meaning]) => `${outcome}: ${meaning}`)
    .join('; '),
);

const ms = (what: string) => z.int().min(0).describe(`${what} (ms)`);

/** Attempts in columns: position `i` of each list belongs to the same attempt. */
export const spansSchema = z.object({
  lane: z.array(count('position of its slot in `slots`')),
  start: z.array(z.int().describe('time since `startedAt` at which the attempt took the slot (ms)')),
  ms: z.array(ms('time on the slot, until its end or until the response')),
  item: z.array(count('first item, or the bucket of a step')),
  items: z.array(count('number of items; 1 for a step')),
  out: z.array(outcomeSchema),
  kind: z.array(partKindSchema),
  attempt: z.array(count('number of the attempt of this part')),
  phases: z.array(
    z
      .array(z.int().min(0))
      .max(4)
      .describe(
        'milliseconds that the attempt was queued, started the worker, fetched input and ran user code. The time before its slot was free (queued) is not part of `ms`. Empty if the node did not report them',
      ),
  ),
});
export type Spans = z.infer<typeof spansSchema>;

const slotsSchema = z
  .array(z.tuple([nodeIdSchema, count('number of the slot, from 0')]))
  .describe('slots that ran attempts of the job, in order of node and number');
const countsSchema = z.record(outcomeSchema, count('number of attempts'));

export const timelineSchema = z.object({
  now: z.number().describe('time of the response (ms since 1970, database clock)'),
  startedAt: z.number().describe('submission of the job (ms since 1970, database clock)'),
  endedAt: z.number().optional().describe('end of the job (ms since 1970, database clock)'),
  slots: slotsSchema,
  widths: z
    .array(count('number of slots'))
    .optional()
    .describe(
      `set if the job used more than ${timelineLimits.lanesMax} slots. Each entry of \`slots\` then stands for this number of slots of its node, and \`bins\` contains their average, including running attempts`,
    ),
  away: z
    .array(
      z.object({
        node: nodeIdSchema,
        from: z.number().describe('ms since 1970'),
        to: z.number().optional().describe('ms since 1970; omitted while the node is unavailable'),
      }),
    )
    .describe('periods in which a node of the job was unavailable'),
  marks: z
    .array(
      z.object({
        at: z.number().describe('ms since 1970'),
        kind: z.enum(['good', 'bad', 'note']),
        text: z.string().max(300),
      }),
    )
    .max(timelineLimits.marksMax)
    .describe('events of the cluster during the job'),
  spans: spansSchema.describe(
    'all attempts; if the timeline has `bins`, only the newest attempts with another outcome than `done`',
  ),
  bins: z
    .object({
      from: z.number().describe('start of the first bin (ms since 1970)'),
      stepMs: z.number().positive(),
      count: count('number of bins of each lane; set together with `widths`').optional(),
      busy: z.array(z.array(z.int().min(0).max(100))).describe('percentage of each bin that each slot was busy'),
      pace: z
        .array(z.array(z.int().min(0)))
        .describe('time per item as a percentage of `itemMs`, for each slot and bin; 0 if it completed no item'),
    })
    .optional()
    .describe('omitted if `spans` contains all attempts'),
  itemMs: z.number().min(0).describe('median of the time per item (ms); 0 until an item is done'),
  counts: countsSchema.describe('number of all attempts of the job by outcome, also of those that are not in `spans`'),
});
export type Timeline = z.infer<typeof timelineSchema>;

/**
 * Data of the live event `spans`. `again` means that the page must read the timeline again. It is always set in the first event of a
 * stream. All other events contain the attempts that have ended recently, and all running attempts. So an attempt can be in several
 * events. The page replaces its previous list of running attempts.
 */
export const spansEventSchema = z.union([
  z.object({ again: z.literal(true) }),
  z.object({
    now: z.number().describe('ms since 1970, database clock'),
    slots: slotsSchema.describe('the slots of this event. `lane` refers to this list'),
    spans: spansSchema,
  }),
]);
export type SpansEvent = z.infer<typeof spansEventSchema>;

/** The purposes for which a job uses the time of its slots, in the order in which a report lists them. */
export const shareKinds = {
  code: 'user code of attempts that were committed',
  nodeLost: 'the node was unavailable, or the work was lost with it',
  duplicate: 'user code of attempts that were not committed',
  start: 'starting workers and importing the script',
  fetch: 'reading input',
  commit: 'storing output',
  idle: 'the slot was free or ran another job',
  tail: 'the slot had no more work while the last items ran',
} as const;
export type ShareKind = keyof typeof shareKinds;

export const reportSchema = z.object({
  slots: count('slots that ran attempts of the job'),
  wallMs: z.number().min(0).describe('time from the submission to the end of the job, or until now (ms)'),
  slotMs: z.number().min(0).describe('slots × wallMs'),
  speedUp: z
    .number()
    .min(0)
    .describe('committed user code per wall time: how much faster the job was than on one slot'),
  shares: z
    .array(
      z.object({
        kind: z.enum(Object.keys(shareKinds) as [ShareKind, ...ShareKind[]]),
        ms: z.number().min(0),
      }),
    )
    .describe('what the slots did; the sum is `slotMs`'),
  nodes: z
    .array(
      z.object({
        name: nodeIdSchema,
        slots: count('slots that ran attempts of the job'),
        attempts: count('committed attempts'),
        items: count('items done'),
        codeMs: z.number().min(0).describe('user code of committed attempts (ms)'),
        itemMs: z.number().min(0).describe('time per item (ms); 0 if the node completed no item'),
      }),
    )
    .describe('all nodes of the job; of many nodes, only the slowest ones, the slowest first'),
  moreNodes: count('number of further nodes; omitted if `nodes` contains all').optional(),
  notes: z
    .array(
      z.object({
        text: z.string().max(500),
        from: z.number().optional().describe('start of the period that the note is about (ms since 1970)'),
        to: z.number().optional().describe('end of this period (ms since 1970)'),
      }),
    )
    .max(timelineLimits.notesMax)
    .describe('what slowed the job down, and what would help'),
});
export type Report = z.infer<typeof reportSchema>;
export type ReportNote = Report['notes'][number];
