import type { JobId } from '@das/kernel';
import { z } from 'zod';
import { jobIdSchema, nodeIdSchema, partIdSchema } from './values/ids.js';
import { failureSchema, jobStateSchema } from './job.js';
import { alertSchema } from './telemetry.js';
import { defineAnnouncement, defineNodeOperation } from './operation.js';
import { sharesSchema } from './values/node-statistics.js';
import { outputStreams } from './values/output/frames.js';
import { waitingSchema } from './values/waiting.js';
import { annotationsSchema } from './values/annotations.js';

const alertEventSchema = z
  .object({
    event: z.literal('alert'),
    job: jobIdSchema.describe('always `cluster`, because alerts do not belong to the events of a job'),
    at: z.number(),
    alert: alertSchema,
    notified: z.enum(['begin', 'end']).optional().describe('the last change that the webhook has accepted'),
  })
  .describe('an alert began, changed or ended');

const outputPieceSchema = z.object({
  item: z.int().min(0),
  stream: z.enum(outputStreams),
  from: z.int().min(0).describe('number of earlier bytes of this stream'),
  base64: z.base64(),
});
export type OutputPiece = z.infer<typeof outputPieceSchema>;
export const outputPiecesMax = 1_000;

/** Events that clients receive when they follow a job. Clients can also read the earlier events that are still stored. */
export const jobEventSchema = z.discriminatedUnion('event', [
  z.object({
    event: z.literal('state'),
    job: jobIdSchema,
    at: z.number(),
    state: jobStateSchema,
    generation: z.int(),
    failure: failureSchema.optional(),
  }),
  z.object({
    event: z.literal('progress'),
    job: jobIdSchema,
    at: z.number(),
    committed: z.number(),
    failed: z.number(),
    items: z.number(),
    sealed: z.boolean(),
    running: z.number().describe('live attempts'),
    waiting: waitingSchema.optional(),
    etaMs: z.number().optional(),
    shares: sharesSchema.optional().describe('the busiest machines; only `nodeStatistics` is exact after a fault'),
  }),
  z.object({
    event: z.literal('note'),
    job: jobIdSchema,
    at: z.number(),
    message: z.string().max(4000),
    annotations: annotationsSchema,
    namesRepeats: z.boolean().optional().describe('set if the note names items of a command that run a second time'),
    standingTopic: z
      .string()
      .max(64)
      .optional()
      .describe('set if each job with this node and folder gets the note, so that a client may show it only once'),
  }),
  z.object({
    event: z.literal('log'),
    job: jobIdSchema,
    at: z.number(),
    node: nodeIdSchema,
    part: partIdSchema,
    attempt: z.int(),
    stream: z.enum(['stdout', 'stderr']),
    lines: z.array(z.string().max(10_000)).max(1000),
    annotations: annotationsSchema,
    unfinished: z.array(z.int()).max(1000).optional().describe('positions of the lines that no line break follows'),
    inResults: z.boolean().optional().describe('the results of the items contain these lines too, and completely'),
  }),
  z
    .object({
      event: z.literal('output'),
      job: jobIdSchema,
      at: z.number(),
      node: nodeIdSchema,
      run: z.string().max(64).describe('differs between two runs of an item'),
      slot: z.int().min(1).optional().describe('the value of `{%}`, if a worker runs one item at a time'),
      pieces: z.array(outputPieceSchema).max(outputPiecesMax),
    })
    .describe('with `command.live`: output of items that run. It can be lost; the results are complete'),
  alertEventSchema,
]);
export type JobEvent = z.infer<typeof jobEventSchema>;
export type AlertEvent = Extract<JobEvent, { event: 'alert' }>;

/** Replaces the job ID in events about the whole cluster. The IDs of jobs begin with `j-`, so no job has this ID. */
export const clusterEvents = 'cluster' as JobId;

/** Maximum number of jobs in {@link jobsWaiting}. */
export const waitingJobsMax = 1_000;

/**
 * The reasons why jobs wait. The leader publishes the complete list when it changes, and every 5 s. So the API services know the reasons
 * without a request to the leader, and notice if there is no leader.
 */
export const jobsWaiting = defineAnnouncement(
  'jobs.waiting',
  z.object({
    jobs: z.array(z.object({ job: jobIdSchema, waiting: waitingSchema })).max(waitingJobsMax),
    wantedSlots: z.number().optional().describe('number of slots that all jobs use or wait for'),
  }),
);

/** The kinds by which readers select events. `stderr` selects only the `log` events of standard error. */
export const eventKindSchema = z.enum(['state', 'progress', 'note', 'log', 'stderr', 'output', 'alert']);
export type EventKind = z.infer<typeof eventKindSchema>;

/** Returns the most specific kind of an event. */
export const getEventKind = (event: JobEvent): EventKind =>
  event.event === 'log' && event.stream === 'stderr' ? 'stderr' : event.event;

/** Returns whether `kinds` selects an event. Undefined selects all events. */
export const hasEventKind = (event: JobEvent, kinds: readonly EventKind[] | undefined): boolean =>
  kinds === undefined || kinds.includes(event.event) || kinds.includes(getEventKind(event));

/** Events with their positions. A page has at most 1 MiB, unless its only event is larger. */
export const eventPageSchema = z.object({
  events: z.array(z.object({ seq: z.int().describe('position of the event'), event: jobEventSchema })),
  more: z.boolean().describe('more events are stored already'),
});

/** An alert began, changed or ended. All telemetry services record it, so alerts work without the database. */
export const alertChanged = defineAnnouncement('telemetry.alert', alertEventSchema);

/** Returns the alerts that one telemetry service knows. Another one asks for them after its start, or if it has missed announcements. */
export const listKnownAlerts = defineNodeOperation(
  'telemetry',
  'known-alerts',
  z.object({}),
  z.object({ events: z.array(alertEventSchema) }),
);
