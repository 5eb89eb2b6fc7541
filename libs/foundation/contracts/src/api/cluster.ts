import { z } from 'zod';
import { drainedNodeSchema, nodeViewSchema } from '../api-bodies.js';
import { runChecks } from './checks.js';
import { missingServicesSchema } from '../nodes/missing-services.js';
import { survivalSchema } from '../nodes/survival.js';
import { slotHistorySchema } from '../dashboard.js';
import { getLeader as askElection } from '../election.js';
import { keyChangeSchema, keysViewSchema, membersViewSchema } from '../membership.js';
import { nodeQuerySchema, nodeSummarySchema } from '../nodes/filter.js';
import { nextField } from '../values/pages.js';
import { alertsViewSchema, recentLogLinesMax, serviceLogLineSchema } from '../telemetry.js';
import { defineApiOperation, defineRoute } from './define.js';
import { anyQuery, noFields, text } from './fields.js';
import { annotationsSchema } from '../values/annotations.js';

const ofNode = z.strictObject({ node: text.min(1).max(64).describe('name or ID of a node') });

export const listNodes = defineApiOperation('nodes.list', {
  summary: 'List the nodes with their labels and load, and summarize them.',
  http: 'GET /v1/nodes',
  scope: 'read',
  request: nodeQuerySchema,
  reply: z.object({ nodes: z.array(nodeViewSchema), summary: nodeSummarySchema, ...nextField }),
});

export const drainNode = defineApiOperation('nodes.drain', {
  summary:
    'Stop new work on a node. It finishes its running work, and stays drained after a restart. Commands that run once ' +
    'and name the node still run there. The request can be repeated.',
  http: 'POST /v1/nodes/{node}/drain',
  scope: 'operate',
  request: ofNode,
  reply: drainedNodeSchema,
});

export const resumeNode = defineApiOperation('nodes.resume', {
  summary: 'Allow new work on a drained node. The request can be repeated.',
  http: 'POST /v1/nodes/{node}/resume',
  scope: 'operate',
  request: ofNode,
  reply: drainedNodeSchema,
});

export const getNodeLog = defineApiOperation('nodes.log', {
  summary: `Get the newest lines of the log of a node, oldest first: at most ${recentLogLinesMax} of each service since its start.`,
  http: 'GET /v1/nodes/{node}/log',
  scope: 'admin',
  private: true,
  request: ofNode,
  reply: z.object({ lines: z.array(serviceLogLineSchema) }),
});

export const getLeader = defineApiOperation('cluster.leader', {
  summary: 'Get the leader and its term.',
  http: 'GET /v1/leader',
  scope: 'read',
  request: noFields,
  reply: askElection.reply,
});

export const listAlerts = defineApiOperation('cluster.alerts', {
  summary: 'List the active alerts, then those that ended in the last 24 hours.',
  http: 'GET /v1/alerts',
  scope: 'read',
  request: noFields,
  reply: alertsViewSchema,
});

export const checkCluster = defineApiOperation('cluster.checks', {
  summary: 'Check the clocks, the network, the access, the versions and the safety of the data, as `das doctor` does.',
  http: 'GET /v1/checks',
  scope: 'admin',
  request: noFields,
  reply: runChecks.reply,
});

export const getSurvival = defineApiOperation('cluster.survival', {
  summary:
    'Get the primary and the standbys of the database, and whether the cluster survives the loss of one machine.',
  http: 'GET /v1/survival',
  scope: 'read',
  request: noFields,
  reply: survivalSchema,
});

export const getHistory = defineApiOperation('cluster.history', {
  summary: 'Get which jobs used the slots in the last 15 minutes, 3 hours or day.',
  http: 'GET /v1/history',
  scope: 'read',
  private: true,
  request: z.strictObject({ minutes: z.literal([15, 180, 1_440]).default(15) }),
  reply: slotHistorySchema,
});

export const listMembers = defineApiOperation('cluster.members', {
  summary:
    'List the members that this node knows from the gossip protocol. Dead and left members are listed for ten minutes.',
  http: 'GET /v1/members',
  scope: 'read',
  request: nodeQuerySchema,
  reply: membersViewSchema.extend({ summary: nodeSummarySchema, ...nextField }),
});

export const listGossipKeys = defineApiOperation('gossip-keys.list', {
  summary: 'List the fingerprints of the gossip keys of each available member.',
  http: 'GET /v1/gossip/keys',
  scope: 'admin',
  request: noFields,
  reply: keysViewSchema,
});

export const changeGossipKeys = defineApiOperation('gossip-keys.change', {
  summary:
    'Replace the gossip key of all available members, without downtime. If a node failed, `complete` ' +
    'is false and the reply names the node.',
  http: 'POST /v1/gossip/keys',
  scope: 'admin',
  request: keyChangeSchema,
  reply: keysViewSchema,
});

export const isLive = defineRoute({
  summary: 'Check whether the process runs.',
  http: 'GET /health/live',
  scope: 'open',
  request: anyQuery,
  reply: z.object({ status: text }),
});

export const isReady = defineRoute({
  summary:
    'Check whether jobs can be accepted and run: the message bus and the store are available, and a leader is known.',
  http: 'GET /health/ready',
  scope: 'open',
  request: anyQuery,
  reply: z.object({ ready: z.boolean(), reasons: z.array(text), annotations: annotationsSchema }),
  statuses: { 200: 'ready', 503: 'not ready, with the reasons' },
});

export const listMissingServices = defineRoute({
  summary:
    'List the services that do not reply to this node. A missing telemetry service is listed too, although jobs still run. ' +
    'While the message bus is unavailable, the list is empty, and `/health/ready` reports the outage.',
  http: 'GET /health/services',
  scope: 'open',
  request: anyQuery,
  reply: missingServicesSchema,
  statuses: { 200: 'no service is missing', 503: 'at least one service is missing' },
});

export const getMetrics = defineRoute({
  summary: 'Get the Prometheus metrics of all services of this node.',
  http: 'GET /metrics',
  scope: 'metrics',
  request: anyQuery,
  download: { 'text/plain': text },
});

export const getCa = defineRoute({
  summary: "Get the certificate of the cluster's CA (PEM). Compare it with the pin of your token before you trust it.",
  http: 'GET /v1/ca',
  scope: 'open',
  request: anyQuery,
  download: { 'text/plain': text },
});

export const getOpenApi = defineRoute({
  summary: 'Get this document.',
  http: 'GET /openapi.json',
  scope: 'read',
  request: anyQuery,
  reply: z.looseObject({}),
});
