import type { NodeView } from '../api-bodies.js';
import { Fault } from '../errors.js';
import type { Needs } from '../values/needs.js';
import { findLimitExcess } from '../values/node-limits.js';
import { type Placement, isPermitted, toLabelledNode } from '../values/placement.js';

/** Returns whether a node can get work. A suspected node usually still runs. */
export const isAvailable = ({ state }: Pick<NodeView, 'state'>): boolean => state === 'alive' || state === 'suspect';

/**
 * Checks that a node of the job's placement permits all of its limits, and has its slots and GPUs. Accepts the job if the limits of such a node are not known yet.
 * Nodes check the limits again before they run a part.
 * @throws Fault NODE_NONE_FITS with the largest values that exist.
 */
export function checkPermittedLimits(
  wanted: Needs,
  placement: Placement | undefined,
  nodes: readonly NodeView[],
): void {
  const placed = nodes.filter(({ name, id, labels }) => isPermitted(placement, toLabelledNode(name, id, labels)));
  if (placed.some((node) => node.limits === undefined && isAvailable(node))) return;
  const known = placed.flatMap((node) => (node.limits === undefined ? [] : [{ ...node, limits: node.limits }]));
  const excess = findLimitExcess(wanted, known);
  if (excess === undefined) return;
  const { field, message, hint } = excess;
  throw new Fault('NODE_NONE_FITS', `no node can run this job: ${message}`, { field, hint });
}
