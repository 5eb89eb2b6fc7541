import { type Failure, isPermitted, toLabelledNode } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import {
  type AssignerState,
  type Refusal,
  type Verdict,
  awaitsNewNodes,
  isDown,
  isExcluded,
  takesWork,
  toStoredFit,
} from '@das/scheduler/core';
import { describeMissingWorkspace, describeReturn } from './sentences.js';
import { type WorkspaceJob, listOwnNodes } from './workspace-job.js';

/* Decides on which nodes a workspace job can count, and whether it waits or fails without them. */

/** Every running node sends two heartbeats within this time (ms). */
const firstHeartbeatsMs = 2_000;
/** A job that has run gives up on new nodes after this number of them have refused it in a row. One node may only lack a mount. */
const newRefusalsMax = 3;

/** Returns whether the job has reason to count on the node: it is the submitter's, or has had work. */
export const isExpected = (job: WorkspaceJob, node: NodeId): boolean =>
  ['local', 'coldRemote', 'warmRemote'].includes(toStoredFit(job.fits.get(node)).kind)
    ? !isExcluded(job.fits.get(node))
    : listOwnNodes(job).includes(node);

/** Most nodes never get the environment of a submitter. So a workspace job waits for certain nodes without a limit, or fails at once. */
export function findAwaited(
  state: AssignerState,
  job: WorkspaceJob,
  now: number,
): Omit<Verdict, 'refusals'> | undefined {
  const { fits, record } = job;
  if (awaitsNewNodes(state, job, now) && fits.newRefusals < (fits.ranAt === undefined ? 1 : newRefusalsMax))
    return { kind: 'awaitNewNodes', away: [] };
  if (awaitsFirstHeartbeats(state, now)) return { kind: 'awaitHeartbeats', away: [] };
  // The leader knows only the name of a node that is down, so the node may have any label. An ID probably names another node.
  const { name = [], id = [] } = record.spec.options.placement ?? {};
  const own = listOwnNodes(job).filter(
    (node) => id.length === 0 && isPermitted({ name }, toLabelledNode(node, undefined)),
  );
  const others = [...fits.localNodes, ...fits.limited.keys()].filter((node) => isExpected(job, node));
  const away = [...new Set([...own, ...others])].filter((node) => isDown(state, node, now));
  return away.length > 0 ? { kind: 'awaitReturn', away, waiting: describeReturn(job, away) } : undefined;
}

export const describeFailure = (job: WorkspaceJob, refusals: readonly Refusal[]): Failure | undefined =>
  refusals.some(({ kind }) => kind !== 'refusing') ? describeMissingWorkspace(job, refusals) : undefined;

const awaitsFirstHeartbeats = ({ detector, config }: AssignerState, now: number): boolean =>
  now < detector.graceUntil - config.lostMs + firstHeartbeatsMs;

/**
 * Returns a local node that is down, if a part must wait for it. A remote node cannot tell which items of a command have run. It would also
 * get no files while the machine of the submitter is away.
 */
export function findUnavailableLocalNode(state: AssignerState, job: WorkspaceJob, now: number): NodeId | undefined {
  const own = listOwnNodes(job);
  const parts = [...job.parts.values()];
  if (job.record.spec.command !== undefined && parts.some((part) => job.parts.getPlace(part).pin !== undefined))
    return [...own, ...job.fits.localNodes].find((node) => isDown(state, node, now));
  return own.find((node) => isDown(state, node, now) && parts.some(({ lostOn }) => lostOn === node));
}

/** Returns whether a node possibly runs the job locally. A node that has not answered yet counts, until it returns its first part. */
export function hasLocalNode(state: AssignerState, job: WorkspaceJob, now: number): boolean {
  const { fits, record } = job;
  // A command that runs once cannot be repeated locally.
  if (record.spec.command?.once === true) return false;
  for (const node of state.nodes.values())
    if (!fits.isRemote(node.node) && !isExcluded(fits.get(node.node)) && takesWork(job, node)) return true;
  if (findUnavailableLocalNode(state, job, now) !== undefined) return true;
  const isUnheard = (node: NodeId): boolean => isDown(state, node, now) && !state.detector.lost.has(node);
  return awaitsFirstHeartbeats(state, now) && listOwnNodes(job).some(isUnheard);
}
