import { z } from 'zod';
import { count } from './ids.js';
import { nodeLimitsSchema } from './node-limits.js';
import { labelsSchema } from './placement.js';

/** `DAS_LABELS` has no room for more labels. */
const labelsMax = 100;

/** Properties of a node that stay the same after a restart. Nodes with an earlier version of this software omit them. */
export const nodeIdentity = {
  id: z.uuid().optional().describe('ID of the node, created at its first start'),
  labels: labelsSchema.refine((labels) => Object.keys(labels).length <= labelsMax, 'too many labels').optional(),
  limits: nodeLimitsSchema.optional(),
  cores: count('number of processor cores of the machine').optional(),
  workerMemoryBytes: z.number().optional().describe('memory for all workers of the node together (bytes)'),
  gpus: count('number of GPUs that the node gives to workers').optional(),
  python: z.string().max(40).optional().describe('version of the Python for scripts without a virtual environment'),
  drained: z.boolean().optional().describe('an operator has drained the node, so it only runs commands that name it'),
  requestsNodes: z
    .boolean()
    .optional()
    .describe('its machine (das alloc) or an autoscaler requests nodes while jobs wait'),
};

/**
 * Returns whether nodes of two versions can work together: each release works with the previous one. A release is a major and a minor
 * number. The first release of a major number follows every release of the major number before it. An invalid version fits no other.
 */
export function areVersionsCompatible(one: string, other: string): boolean {
  const parse = (version: string) => /^(\d+)\.(\d+)\./.exec(version)?.slice(1).map(Number) ?? [];
  const follows = ([major = NaN, minor = NaN]: number[], [oldMajor = NaN, oldMinor = NaN]: number[]): boolean =>
    major === oldMajor ? [0, 1].includes(minor - oldMinor) : major === oldMajor + 1 && minor === 0;
  return follows(parse(one), parse(other)) || follows(parse(other), parse(one));
}

/** Version of the software. Each member publishes it in its attributes, so that users can recognize a cluster with mixed versions. */
export const softwareVersion = '0.1.0';
