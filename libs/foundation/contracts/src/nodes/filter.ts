import { z } from 'zod';
import { memberStateSchema } from '../membership.js';
import { count } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { nodeRoleSchema } from '../values/node-credential.js';
import { afterField } from '../values/pages.js';

/** Selects nodes or members. The options of `das nodes` come from this schema. */
export const nodeFilterSchema = z.strictObject({
  state: z
    .enum([...memberStateSchema.options, 'drained'])
    .optional()
    .describe('only nodes in this state'),
  role: nodeRoleSchema.optional().describe('only nodes with this role'),
  label: z
    .string()
    .max(500)
    .regex(/^[\w.-]+(=[\w.:/-]*)?(,[\w.-]+(=[\w.:/-]*)?)*$/, 'expected K=V or K, separated by commas')
    .optional()
    .describe('only nodes with all of these labels: K=V or K, separated by commas'),
  release: z.string().max(60).optional().describe('only nodes with this version'),
  name: z.string().max(100).optional().describe('only nodes with this name; * stands for any text'),
  problems: z.boolean().optional().describe('only nodes that do not respond or have a warning'),
});
export type NodeFilter = z.infer<typeof nodeFilterSchema>;

/** The request for a list of nodes or members. */
export const nodeQuerySchema = nodeFilterSchema.extend({
  sort: z.enum(['name', 'problems']).optional().describe('problems: list nodes with problems first (default: name)'),
  limit: z
    .int()
    .min(1)
    .max(limits.nodesMax)
    .optional()
    .describe('maximum number of nodes (default: all over REST, and as many as fit into a message over NATS)'),
  ...afterField,
});
export type NodeQuery = z.infer<typeof nodeQuerySchema>;

const groups = (what: string) =>
  z
    .array(z.object({ value: z.string(), nodes: count('number of nodes') }))
    .describe(`nodes by ${what}, the largest group first; the value … stands for all further groups`);

const instancesSchema = z.object({
  count: count('number of instances'),
  nodes: z.array(z.string()).describe('nodes of the first few instances, by name'),
});

const serviceSummarySchema = z.object({
  service: z.string(),
  running: instancesSchema,
  lost: instancesSchema.describe('instances on dead nodes; a node that has left is in neither group'),
});
/** The instances of one service in a cluster. */
export type ServiceSummary = z.infer<typeof serviceSummarySchema>;

export const nodeSummarySchema = z
  .object({
    nodes: count('number of nodes'),
    available: count('nodes that are alive or suspect'),
    problems: count('nodes that do not respond or have a warning'),
    slots: count('slots of the available nodes'),
    states: groups('state (a drained node is in two groups)'),
    roles: groups('role'),
    versions: groups('version'),
    labels: groups('label (K=V)'),
    services: z.array(serviceSummarySchema).describe('instances of each service'),
  })
  .describe('totals of all nodes that match the filter, on all pages');
export type NodeSummary = z.infer<typeof nodeSummarySchema>;
