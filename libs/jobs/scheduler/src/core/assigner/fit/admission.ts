import {
  findPlace,
  countNeededSlots,
  fitsAnySlot,
  getHostSlots,
  isLargeEnough,
  isPermitted,
  isWithheld,
  knowsOptions,
  listNewOptions,
  namesNodes,
} from '@das/contracts';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import type { TrackedNode } from '../tracker/tracked-node.js';
import { type Fit, isExcluded, isHeld } from '../tracker/fit-transitions.js';

/* Answers whether a node may receive a part of a job now. */

/** Returns whether the node is reserved for other jobs, or has 0 slots in the option `hosts`. */
export const isOffLimits = ({ record: { spec } }: TrackedJob, { node: name, isReserved }: TrackedNode): boolean =>
  (isReserved && isWithheld(spec.options, { name, isReserved })) || getHostSlots(spec.options, name) === 0;

/** Returns whether the options of the job permit the node, and the node knows them and is large enough for an attempt. */
export function isSuitable(job: TrackedJob, node: TrackedNode): boolean {
  const { options } = job.record.spec;
  if (isOffLimits(job, node) || !isPermitted(options.placement, node.labelled)) return false;
  const fitsHost = countNeededSlots(options, node) <= getHostSlots(options, node.node);
  return fitsHost && isLargeEnough(options, node) && knowsOptions(node, listNewOptions(job.record.spec.options));
}

/** A drained node runs only a command whose placement names the node. Operators need such commands for maintenance. */
function isPlacedOn(job: TrackedJob, node: TrackedNode): boolean {
  const { command, options } = job.record.spec;
  return (!node.drained || (command?.once === true && namesNodes(options.placement))) && isSuitable(job, node);
}

export const takesWork = (job: TrackedJob, node: TrackedNode): boolean =>
  node.slots > 0 && !node.draining && isPlacedOn(job, node);

/** Returns whether the options of the job can exclude nodes. */
export const isSelective = ({ record: { spec } }: TrackedJob): boolean =>
  (spec.options.placement ?? spec.options.hosts) !== undefined ||
  !fitsAnySlot(spec.options) ||
  listNewOptions(spec.options).length > 0;

export const isRestricted = (job: TrackedJob): boolean => job.fits.limited.size > 0 || isSelective(job);

export const isProbing = (fit: Fit, { live }: TrackedNode): boolean => isHeld(fit) && live.has(fit.probe ?? '');

function acceptsPart({ fits }: TrackedJob, node: TrackedNode, now: number): boolean {
  const fit = fits.get(node.node);
  return isHeld(fit) ? now >= fit.until && !isProbing(fit, node) : !isExcluded(fit);
}

const givesWay = ({ extension }: TrackedJob, node: TrackedNode): boolean => extension?.givesWay(node) === true;

/** Like {@link canAssign}, but also true for a node that gives way to others. */
export const canRun = (job: TrackedJob, node: TrackedNode, now: number): boolean =>
  isPlacedOn(job, node) && acceptsPart(job, node, now);

export const canAssign = (job: TrackedJob, node: TrackedNode, now: number): boolean =>
  canRun(job, node, now) && !givesWay(job, node);

/** Like {@link canAssign}, for a lent slot. A drained node lends too, or the item that waits there could never finish. */
export const canBorrow = (job: TrackedJob, node: TrackedNode, now: number): boolean =>
  isSuitable(job, node) && acceptsPart(job, node, now) && !givesWay(job, node);

/** Returns the available nodes whose state keeps them from receiving a part now. */
export const listWithheld = ({ nodes }: AssignerState, job: TrackedJob, now: number): TrackedNode[] =>
  [...job.fits.limited.keys()]
    .flatMap((name) => nodes.get(name) ?? [])
    .filter((node) => !acceptsPart(job, node, now) || givesWay(job, node));

/** Returns a key for the set of nodes that can run the job now. Jobs with the same key need the same room on the same nodes. */
export function toPlacementKey(state: AssignerState, job: TrackedJob, now: number): string {
  const { command, options, job: id } = job.record.spec;
  // The workers that such a job has on a node decide whether it has room.
  if (typeof options.concurrency === 'string' || job.crowding > 1) return id;
  if (Object.values(options.hosts ?? {}).some(Boolean)) return id;
  const withheld = listWithheld(state, job, now).map(({ node }) => node);
  // A spare place fits only the jobs with its key.
  const place = findPlace(job.record)?.key;
  if (withheld.length === 0 && !isSelective(job) && place === undefined) return '';
  const needs = [options.cpus, options.gpus, options.limits?.memoryBytes, ...listNewOptions(job.record.spec.options)];
  return JSON.stringify([options.placement, options.hosts, command?.once === true, withheld.sort(), place, ...needs]);
}
