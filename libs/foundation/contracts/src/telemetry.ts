import { z } from 'zod';
import { aboutSender } from './access/senders.js';
import { afterField, nextField } from './values/pages.js';
import { nodeIdentity } from './values/node-identity.js';
import { pendingOutputSchema } from './values/output/item-output.js';
import { jobIdSchema, nodeIdSchema } from './values/ids.js';
import { serviceNames } from './values/service-names.js';
import { machineLoadSchema } from './values/machine-load.js';
import { defineAnnouncement, defineNodeOperation, defineOperation } from './operation.js';
import { cgroupLimitsSchema, sandboxSchema, sandboxWarningSchema } from './values/sandbox.js';

export const serviceLogLineSchema = z.object({
  service: z.string().max(40),
  level: z.enum(['info', 'warn', 'error']),
  message: z.string().max(4000),
  at: z.number().describe('ms since 1970'),
});
export type ServiceLogLine = z.infer<typeof serviceLogLineSchema>;

/** A log line of a service, usually a warning or an error. The collectors and the telemetry service of its node receive it. */
export const serviceLog = defineAnnouncement(
  'telemetry.log',
  serviceLogLineSchema.extend({ node: nodeIdSchema }),
  aboutSender,
);

/**
 * Announces that the telemetry service of a node can report alerts and traces for the cluster. The two nodes whose names come first in the
 * alphabet publish this message every second, and so do the first two nodes that export traces. Every node publishes it once before it
 * stops.
 */
export const reporterPresence = defineAnnouncement(
  'telemetry.presence',
  z.object({
    node: nodeIdSchema,
    stops: z.boolean(),
    exportsTraces: z.boolean(),
    collectsSince: z.number().optional().describe('since when the node receives all heartbeats (ms since 1970)'),
  }),
  { claims: aboutSender.claims },
);

export const nodeStatusSchema = z.object({
  node: nodeIdSchema,
  slots: z.int(),
  running: z.int().describe('busy slots: the sum of the `slots` of the running attempts, rounded up'),
  queued: z.int().describe('number of attempts in the phase `queued`'),
  committing: z.int().describe('number of attempts in the phase `committing`'),
  workers: z.int(),
  rssBytes: z.number(),
  draining: z.boolean(),
  ...nodeIdentity,
  agoMs: z.number().describe('age of the heartbeat (ms)'),
  pendingOutput: pendingOutputSchema.optional(),
  workerFault: z.string().max(500).optional().describe('why the node cannot start workers; omitted if it can'),
  sandbox: sandboxSchema.optional(),
  sandboxWarning: sandboxWarningSchema,
  cgroupLimits: cgroupLimitsSchema.optional(),
  machine: machineLoadSchema.optional(),
  jobSlots: z
    .record(jobIdSchema, z.int())
    .optional()
    .describe('`running` for each job; a job that no node lists here is shown as waiting'),
  partsPerSecond: z
    .number()
    .optional()
    .describe('number of `attempts.finished` of the node per second, in the last 10 s'),
});
export type NodeStatus = z.infer<typeof nodeStatusSchema>;
/**
 * Returns the latest heartbeat of every executor that has sent one in the last minute, in pages by name. A page can have any length that
 * fits into a message. A field that the heartbeat also has is a copy. Any telemetry service can reply.
 */
export const clusterStatus = defineOperation(
  'telemetry.status',
  z.object(afterField),
  z.object({ nodes: z.array(nodeStatusSchema), ...nextField }),
);

/** A change in the cluster that the web page shows to users. */
export const changeSchema = z.object({
  at: z.number().describe('ms since 1970'),
  kind: z.enum(['good', 'bad', 'note']),
  what: z.string().max(300),
  more: z.string().max(300),
  job: jobIdSchema.optional().describe('the job that has changed; omitted for a change of the cluster'),
});
export type Change = z.infer<typeof changeSchema>;

/** Codes of the alerts. docs/reference/alerts.md describes each code and what an operator can do. */
export const alertCodes = [
  'BUS_UNAVAILABLE',
  'DATABASE_UNAVAILABLE',
  'SERVICE_MISSING',
  'REDUNDANCY_LOST',
  'LEADER_MISSING',
  'NODE_UNAVAILABLE',
  'WORKERS_FAIL',
  'DISK_FULL',
  'OUTPUT_WAITS',
  'MEMORY_FULL',
  'HEARTBEATS_LATE',
  'ATTEMPTS_FAIL',
  'JOBS_FAIL',
  'JOB_WAITS',
  'ITEMS_BLOCK',
  'JOB_SET_ASIDE',
  'HANDLER_HANGS',
  'CLOCK_DIFFERS',
  'NETWORK_BLOCKED',
  'ACCESS_UNSAFE',
  'CREDENTIAL_EXPIRES',
  'VERSIONS_DIFFER',
  'DATA_AT_RISK',
] as const;
export type AlertCode = (typeof alertCodes)[number];

/** A problem that needs attention. The alert ends automatically when its cause is gone. */
export const alertSchema = z.object({
  id: z.string().max(120),
  code: z.enum(alertCodes).describe('docs/reference/alerts.md describes each code and what to do'),
  text: z.string().max(1_000),
  node: nodeIdSchema.optional(),
  job: jobIdSchema.optional(),
  service: z.enum(serviceNames).optional().describe('the missing service'),
  since: z.number().describe('ms since 1970'),
  until: z.number().optional().describe('omitted while the alert is active'),
});
export type Alert = z.infer<typeof alertSchema>;

/** Returns the changes and alerts of the nodes, the newest first. Any telemetry service can reply. */
export const clusterActivity = defineOperation(
  'telemetry.activity',
  z.object({}),
  z.object({ changes: z.array(changeSchema).max(50), alerts: z.array(alertSchema).max(100) }),
);

export const alertsViewSchema = z.object({ alerts: z.array(alertSchema).describe('active alerts, then ended ones') });
export type AlertsView = z.infer<typeof alertsViewSchema>;

/**
 * Returns which jobs used the slots in the last `minutes`. The telemetry service keeps this history in memory, in 450 steps for each
 * period.
 */
export const slotHistory = defineOperation(
  'telemetry.history',
  z.object({ minutes: z.union([z.literal(15), z.literal(180), z.literal(1_440)]) }),
  z.object({
    until: z.number().describe('end of the last step (ms since 1970)'),
    stepMs: z.number().describe('length of a step, which is the period divided by 450 (ms)'),
    all: z.array(z.number()).describe('slots of the cluster in each step, oldest first'),
    jobs: z.array(z.object({ id: jobIdSchema, slots: z.array(z.number()) })).max(5),
    other: z.array(z.number()).describe('slots that all other jobs used in each step'),
    cpu: z.record(nodeIdSchema, z.array(z.number().nullable())),
  }),
);
export type SlotHistoryReply = z.infer<typeof slotHistory.reply>;

/** Asks a service whether it is ready. `reasons` lists the causes if it is not, and `startedAt` is in ms since 1970. */
export const defineHealth = (service: string) =>
  defineNodeOperation(
    service,
    'health',
    z.object({}),
    z.object({
      service: z.string(),
      ready: z.boolean(),
      reasons: z.array(z.string()),
      pid: z.int(),
      startedAt: z.number(),
    }),
    { from: 'worker', to: 'worker', unchecked: 'a worker reaches only its own services' },
  );

/** Number of log lines that each service keeps in memory. */
export const recentLogLinesMax = 100;

/** Asks for the newest lines of the log of a service, oldest first. */
export const defineRecentLog = (service: string) =>
  defineNodeOperation(service, 'recent-log', z.object({}), z.object({ lines: z.array(serviceLogLineSchema) }), {
    to: 'worker',
  });

/** Returns the metrics of a node in the text format of Prometheus. */
export const nodeMetrics = defineNodeOperation('telemetry', 'metrics', z.object({}), z.object({ text: z.string() }));

/** Returns the metrics of the whole cluster in the text format of Prometheus. Without compression, they could exceed the size of a message. */
export const clusterMetrics = defineNodeOperation(
  'telemetry',
  'cluster-metrics',
  z.object({}),
  z.object({ gzip: z.base64().describe('the text, compressed with gzip') }),
);
