import { z } from 'zod';
import { aboutSender } from './access/senders.js';
import { assignmentSchema, occupied, placeSchema } from './assignment.js';
import { fieldUseSchema } from './parallel/placeholders.js';
import { pendingOutputSchema } from './values/output/item-output.js';
import { bundlePathSchema, count, digestSchema, jobIdSchema, nodeIdSchema, partIdSchema } from './values/ids.js';
import { failureSchema, functionsSchema, jobRecordSchema, jobSpecSchema, notesSchema } from './job.js';
import { openPartSchema, partKindSchema } from './part.js';
import { pythonSchema, venvSchema } from './job-options.js';
import { storedObjectSchema } from './store/objects.js';
import { fallbackTopicSchema } from './values/node-statistics.js';
import { remoteProgressSchema } from './values/remote/remote-progress.js';
import { exitCodeSchema } from './values/remote/stored-fit.js';
import { languageSchema } from './values/language.js';
import { limits } from './values/limits.js';
import { machineLoadSchema } from './values/machine-load.js';
import { nodeIdentity } from './values/node-identity.js';
import { defineAnnouncement, defineKeyedAnnouncement, defineNodeOperation } from './operation.js';
import { cgroupLimitsSchema, sandboxSchema, sandboxWarningSchema } from './values/sandbox.js';
import { attemptRefSchema } from './store/attempt.js';
import { leaderRefSchema } from './store/leader.js';
import type { commitPart } from './store/outputs.js';
import { hostReportSchema } from './values/hosts.js';

const inlineSchema = z.string().max(limits.inlineCharsMax);

/**
 * Assigns attempts of one job to a node. Repeating the request is safe: the node accepts an attempt that it already has, but does not start
 * it again.
 */
export const assignParts = defineNodeOperation(
  'execution',
  'assign',
  z.object({ leaderRef: leaderRefSchema, spec: jobSpecSchema, assignments: z.array(assignmentSchema).min(1).max(64) }),
  z.object({
    outcome: z.enum(['accepted', 'staleTerm', 'draining']),
    highestTerm: z.int().describe('highest term that this node has received'),
  }),
  { to: 'worker' },
);

/** Returns how many attempts a node could start immediately. */
export const countFreeSlots = defineNodeOperation(
  'execution',
  'free-slots',
  z.object({
    warmFor: jobIdSchema
      .optional()
      .describe('count slots only if an idle worker has run this job, which proves that the node can run it'),
    place: placeSchema.optional().describe('count such places instead, as long as a whole slot is free'),
  }),
  z.object({ free: count('slots without an attempt') }),
  { to: 'worker' },
);

/** Stops attempts that are no longer valid, e.g. because their part was assigned to another node. Their workers stop without a commit. */
export const stopAttempts = defineNodeOperation(
  'execution',
  'stop',
  z.object({
    leaderRef: leaderRefSchema,
    attempts: z.array(attemptRefSchema).min(1).max(10_000),
    graceMs: count('if set, running items may end within this time (ms), and finished items are committed').optional(),
    isTakeBack: z
      .boolean()
      .optional()
      .describe('the node stops only remote attempts that have had no effect, and reports their end'),
  }),
  z.object({ outcome: z.enum(['stopped', 'staleTerm']), highestTerm: z.int() }),
  { to: 'worker' },
);

/** The first syntax error of a script. */
export const syntaxErrorSchema = z.object({
  file: z.string().optional().describe('for a bundle: the file with the error, if it is not the entry'),
  line: z.int(),
  column: z.int(),
  text: z.string(),
  message: z.string(),
});

/** The constant PARAMS of a script, which describes its parameters. */
export const inspectedParamsSchema = z.object({ line: z.int(), value: z.unknown() });
export type InspectedParams = z.infer<typeof inspectedParamsSchema>;

/** Parses a script in a worker without running it. Returns the functions that it defines, or its first syntax error. */
export const inspectScript = defineNodeOperation(
  'execution',
  'inspect',
  z.object({
    language: languageSchema
      .optional()
      .describe('default: detected from the extension of the file name or of the entry'),
    filename: z.string().max(200),
    codeText: z.string().max(limits.codeBytesMax).describe('text of the script; empty for a bundle'),
    bundle: digestSchema.optional(),
    encoded: storedObjectSchema
      .optional()
      .describe('stored copy of the bundle, which a worker cannot find without a job'),
    venv: venvSchema.optional(),
    python: pythonSchema.optional(),
    environment: digestSchema.optional().describe('the own interpreter of this environment parses the script'),
    submittedFrom: digestSchema.optional().describe('environment of the job; a node that has it needs no sandbox'),
    entry: bundlePathSchema.optional().describe('entry of the bundle (default: detected)'),
  }),
  z.object({
    entry: z.string().optional().describe('for a bundle: the file that was parsed'),
    language: languageSchema.optional().describe('for a bundle: the language of that file'),
    functions: functionsSchema.optional(),
    params: inspectedParamsSchema.optional(),
    notes: notesSchema.optional(),
    fieldUses: z.array(fieldUseSchema).readonly().optional().describe('for shell text: its names in braces'),
    fault: syntaxErrorSchema.optional(),
  }),
  { to: 'worker' },
);

const ofAttempt = { attempt: attemptRefSchema, kind: partKindSchema, node: nodeIdSchema };
const quietExit = z
  .object({ item: count('number of the item'), exitCode: exitCodeSchema })
  .optional()
  .describe('the first failed item, if it is a command that has written nothing to standard error');

const committedAttemptSchema = z.object({
  ...ofAttempt,
  outcome: z.enum(['committed', 'alreadyCommitted']),
  items: count('items done'),
  busyMs: z.number().min(0),
  children: z.array(openPartSchema),
  failed: z.array(failureSchema),
  fatal: failureSchema.optional(),
  sealed: z.object({ items: z.int() }).optional(),
  ended: z.boolean().optional().describe('the job succeeded with this commit'),
  isRemote: z.boolean().optional().describe('the attempt ran remotely'),
  remoteProgress: remoteProgressSchema.optional(),
  quietExit,
});
/** The store has a commit of the attempt. */
export type CommittedAttempt = z.infer<typeof committedAttemptSchema>;

/** The store has refused the output of the attempt. */
const refusedAttemptSchema = z.object({
  ...ofAttempt,
  outcome: z.enum(['staleAttempt', 'jobEnded']),
  busyMs: z.number().min(0).optional(),
});

const abandonedAttemptSchema = z.object({
  ...ofAttempt,
  outcome: z.literal('abandoned'),
  reason: z.string().max(1000).optional(),
  mayHaveEffects: z.boolean().optional().describe('items have begun, and their next run counts as a repeat'),
  isTakenBack: z.boolean().optional().describe('the node has agreed to a take-back, and no item runs'),
  unstarted: z
    .boolean()
    .optional()
    .describe('the attempt has not started and never will, so a command that runs once can run elsewhere'),
  incompatible: failureSchema
    .optional()
    .describe('why this node cannot run any part of the job, and what to change on the node'),
  refusal: fallbackTopicSchema.optional(),
  quietExit,
});
/** The node has ended the attempt without a commit. */
export type AbandonedAttempt = z.infer<typeof abandonedAttemptSchema>;

/** Notifies the leader that an attempt was committed, rejected or abandoned, so its slot is free. */
export const attemptFinished = defineAnnouncement(
  'attempts.finished',
  z.discriminatedUnion('outcome', [committedAttemptSchema, refusedAttemptSchema, abandonedAttemptSchema]),
  aboutSender,
);
export type AttemptFinished = z.infer<typeof attemptFinished.body>;
export type CommitRequest = z.infer<typeof commitPart.request>;
export type CommitReply = z.infer<typeof commitPart.reply>;

/**
 * The store publishes this message after a transaction that ended a job or replaced its items (a new generation). Executors then stop the
 * workers of the job.
 */
export const jobEnded = defineKeyedAnnouncement(
  'store.job-ended',
  z.object({
    job: jobIdSchema,
    state: z.string(),
    belowGeneration: z.int().optional().describe('stop only attempts of generations below this one'),
  }),
  ({ job }) => job,
  { from: 'authority', to: 'worker' },
);

/** Precedes {@link jobEnded} if the result of the job is small and was stored by a single commit. Workers do not receive it. */
export const jobResult = defineKeyedAnnouncement(
  'store.job-result',
  z.object({ job: jobIdSchema, result: inlineSchema }),
  ({ job }) => job,
  {
    from: 'authority',
  },
);

/** Notifies the leader of a new or changed job. It reads the job again, unless the message has its record. The message may be lost, so the leader also polls. */
export const jobChanged = defineAnnouncement(
  'store.job-changed',
  z.object({
    job: jobIdSchema,
    created: jobRecordSchema.optional().describe('complete job, if it was just created and may run'),
    added: z
      .object({ from: z.int(), to: z.int(), bytes: z.int().optional() })
      .optional()
      .describe('the items that were just added to an open job, and their size'),
    lines: inlineSchema.optional().describe('all items of the created job, or the added items, if they are small'),
    part: openPartSchema
      .optional()
      .describe('the only part of the created job or of the added items, if it is already assigned to a node'),
  }),
  { from: 'authority' },
);

export const nodeAttemptSchema = attemptRefSchema.extend({
  part: partIdSchema,
  /** `committing`: the attempt is done, but its output is not committed yet. */
  phase: z.enum(['queued', 'running', 'committing']),
  /** Number of items that the attempt has completed. */
  items: z.int(),
  /** Time since the start of the attempt. */
  runningMs: z.number(),
  itemMs: z.number().optional().describe('time since the start of the current item or import (ms)'),
  importing: z.boolean().optional().describe('the worker still runs the top-level code of the script'),
  usesLocks: z.boolean().optional().describe('the script has requested a lock'),
  remoteProgress: remoteProgressSchema.optional(),
  slots: occupied.slots,
  isExtra: occupied.isExtra,
  hasPlace: z.boolean().optional().describe('the assignment has `place`'),
  slot: count('number of the slot; omitted for a queued attempt').optional(),
  jobSlot: occupied.jobSlot,
});
export type NodeAttempt = z.infer<typeof nodeAttemptSchema>;

/**
 * Drains a node, or allows new work on it again. A drained node finishes its running attempts and returns the queued ones. It stays drained
 * after a restart. Idempotent.
 */
export const drainNode = defineNodeOperation(
  'execution',
  'drain',
  z.object({ drained: z.boolean() }),
  z.object({ drained: z.boolean() }),
  { to: 'worker' },
);

/** Returns whether a node is drained now. */
export const getDrained = defineNodeOperation(
  'execution',
  'drained',
  z.object({}),
  z.object({ drained: z.boolean() }),
  { to: 'worker' },
);

/**
 * The leader of this term receives heartbeats from now on. An executor replies to a new term with a heartbeat, so that it gets work at
 * once. A message of the election would be too early for this, because the leader subscribes only when its term begins. The leader repeats
 * the message every 5 s, for nodes that have missed it.
 */
export const rollCall = defineAnnouncement('execution.roll-call', z.object({ term: z.int().min(1) }), { to: 'worker' });

/** A sandbox job will soon need workers of this kind. Each executor starts them now. The message contains no other data of the job. */
export const workersExpected = defineAnnouncement(
  'execution.workers-expected',
  z.object({ language: languageSchema, network: z.boolean() }),
  { to: 'worker' },
);

/** A supervisor reports on one of its nodes. If this message is lost, the time limits of the leader apply. */
export const hostReported = defineAnnouncement(
  'execution.host-reported',
  hostReportSchema.extend({ node: nodeIdSchema }),
);

/**
 * Heartbeat of an executor with its attempts. Published when the executor starts, and then every second. With more than 16 attempts, most
 * heartbeats have `ended`, and list only the changes since the previous one of the same `epoch`. At least every fifth one is complete.
 */
export const executorHeartbeat = defineAnnouncement(
  'execution.heartbeat',
  z.object({
    node: nodeIdSchema,
    epoch: z.string().max(64).describe('new at every start of the executor'),
    slots: z.int().min(0).max(limits.slotsMax),
    draining: z.boolean().describe('the node is stopping and accepts no attempts'),
    ...nodeIdentity,
    sequence: count('number of this heartbeat in the epoch; needed only by a node that sends `ended`').optional(),
    attempts: z.array(nodeAttemptSchema),
    ended: z
      .array(z.string().max(300))
      .optional()
      .describe(
        'attempts that ended since the previous heartbeat, each as JOB/GENERATION/PART/ATTEMPT; if set, even to an empty list, `attempts` has only new and changed ones',
      ),
    rssBytes: z.number(),
    workers: z.int().describe('worker processes alive'),
    pendingOutput: pendingOutputSchema.optional(),
    workerFault: z.string().max(500).optional().describe('why the node cannot start workers; omitted if it can'),
    sandbox: sandboxSchema.optional().describe('sandbox mode'),
    sandboxWarning: sandboxWarningSchema,
    requestDelay: z
      .string()
      .max(250)
      .optional()
      .describe('with `requestsNodes`: why no new node arrives, and the next step'),
    sharesWritable: z.boolean().optional().describe('every job can write to some folders of the node'),
    cgroupLimits: cgroupLimitsSchema
      .optional()
      .describe('resources that control groups limit on this node; omitted if not known yet'),
    machine: machineLoadSchema.optional(),
  }),
  aboutSender,
);
export type ExecutorHeartbeat = z.infer<typeof executorHeartbeat.body>;
