import type { NodeView } from '../api-bodies.js';
import { Fault } from '../errors.js';
import type { Needs } from '../values/needs.js';
import { findLimitExcess } from '../values/node-limits.js';
import { type Placement, isPermitted, namesNodes, toLabelledNode } from '../values/placement.js';

/** Returns whether a node can get work. A suspected node usually still runs. */
export const isAvailable = ({ state }: Pick<NodeView, 'state'>): boolean => state === 'alive' || state === 'suspect';

/** Returns whether the cluster requests nodes for a job that fits none of the present ones. New nodes have new names. */
export const canGetNodes = (placement: Placement | undefined, nodes: readonly NodeView[]): boolean =>
  !namesNodes(placement) && nodes.some((node) => node.requestsNodes === true);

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
  if (canGetNodes(placement, nodes)) return;
  const placed = nodes.filter(({ name, id, labels }) => isPermitted(placement, toLabelledNode(name, id, labels)));
  if (placed.some((node) => node.limits === undefined && isAvailable(node))) return;
  const known = placed.flatMap((node) =>
    node.limits === undefined || node.slots === 0 ? [] : [{ ...node, limits: node.limits }],
  );
  const excess = findLimitExcess(wanted, known);
  if (excess === undefined) return;
  const { field, message, hint } = excess;
  throw new Fault('NODE_NONE_FITS', `no node can run this job: ${message}`, { field, hint });
}
