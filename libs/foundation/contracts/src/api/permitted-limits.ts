import type { NodeView } from '../api-bodies.js';
import { Fault } from '../errors.js';
import type { Needs } from '../values/needs.js';
import { findLimitExcess } from '../values/node-limits.js';
import { type NodeChoice, getHostSlots, listWantedHosts, mayRunOn } from '../values/hosts.js';
import { namesNodes } from '../values/placement.js';

/** Returns whether a node can get work. A suspected node usually still runs. */
export const isAvailable = ({ state }: Pick<NodeView, 'state'>): boolean => state === 'alive' || state === 'suspect';

/** Returns whether one of the job's hosts has not connected yet, so its properties are unknown. */
export const awaitsHosts = (choice: NodeChoice, nodes: readonly NodeView[]): boolean =>
  listWantedHosts(choice).some((host) => !nodes.some((node) => node.name === host && isAvailable(node)));

/** Returns whether a job that fits no present node can get one: a host, or a node that the cluster requests, which has a new name. */
export const canGetNodes = (choice: NodeChoice, nodes: readonly NodeView[]): boolean =>
  awaitsHosts(choice, nodes) || (!namesNodes(choice.placement) && nodes.some((node) => node.requestsNodes === true));

/** Returns the nodes that may run the job, each with the slots that the job may use there. */
export const selectRunners = (choice: NodeChoice, nodes: readonly NodeView[]): NodeView[] =>
  nodes
    .filter((node) => mayRunOn(choice, node))
    .map((node) => ({ ...node, slots: Math.min(node.slots, getHostSlots(choice, node.name)) }));

/**
 * Checks that a node of the job's placement permits all of its limits, and has its slots and GPUs. Accepts the job if the limits of such a node are not known yet.
 * Nodes check the limits again before they run a part.
 * @throws Fault NODE_NONE_FITS with the largest values that exist.
 */
export function checkPermittedLimits(wanted: Needs & NodeChoice, nodes: readonly NodeView[]): void {
  if (canGetNodes(wanted, nodes)) return;
  const placed = selectRunners(wanted, nodes);
  if (placed.some((node) => node.limits === undefined && isAvailable(node))) return;
  const known = placed.flatMap((node) =>
    node.limits === undefined || node.slots === 0 ? [] : [{ ...node, limits: node.limits }],
  );
  const excess = findLimitExcess(wanted, known);
  if (excess === undefined) return;
  const { field, message, hint } = excess;
  throw new Fault('NODE_NONE_FITS', `no node can run this job: ${message}`, { field, hint });
}
