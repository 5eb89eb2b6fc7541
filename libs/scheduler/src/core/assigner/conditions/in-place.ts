import {
  type Failure,
  type Waiting,
  formatList,
  getMode,
  isPermitted,
  shortenList,
  toLabelledNode,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { AssignerState, Incompatibility, TrackedJob } from '../state.js';
import {
  awaitsNewNodes,
  explainNewNodes,
  failJob,
  isFinal,
  isSuitable,
  isTrialRunning,
  lacksWorkspace,
  notify,
  truncateMessage,
} from './compatibility.js';

/*
 * Decides what happens to a job in place that no available node can run. Most nodes never get the environment of a submitter, so the
 * job does not wait for just any node. It waits for certain nodes without a time limit, or it fails at once.
 */

type Refusals = ReadonlyArray<readonly [NodeId, Incompatibility]>;

/** Every running node sends two heartbeats within this time (ms). */
const firstHeartbeatsMs = 2_000;
/** A job that has run gives up on new nodes after this number of them have refused it in a row. One node may only lack a mount. */
const newRefusalsMax = 3;

/** Lets a job in place wait or fail. Returns false if the rules for all jobs apply instead. */
export function reviewJobInPlace(state: AssignerState, job: TrackedJob, now: number): boolean {
  if (getMode(job.record.spec) === 'sandbox') return false;
  const before = job.awaited;
  job.awaited = undefined;
  const refusals = listRefusals(state, job);
  if (refusals === undefined) return false;
  const isRefused = refusals.some(([, { reason }]) => lacksWorkspace(reason));
  job.awaited = findAwaited(state, job, now);
  if (job.awaited === undefined) {
    if (isRefused) failJob(job, createFailure(refusals));
    return isRefused;
  }
  job.unplacedSince = undefined;
  if (job.awaited.code === 'workspace' && before?.code !== 'workspace')
    notify(state, job, `no node can run this job now. ${job.awaited.text}`);
  return true;
}

/** Returns the refusals of the suitable nodes. Returns undefined if one of them may still run the job. */
function listRefusals(state: AssignerState, job: TrackedJob): Refusals | undefined {
  const refusals: Array<Refusals[number]> = [];
  for (const node of state.nodes.values()) {
    if (!isSuitable(job, node)) continue;
    const refusal = job.incompatible.get(node.node);
    // A drained node gets no part, so it would never refuse.
    if (refusal === undefined && node.drained && !isExpected(job, node.node)) continue;
    if (refusal === undefined || !isFinal(refusal) || isTrialRunning(job, node)) return undefined;
    refusals.push([node.node, refusal]);
  }
  return refusals;
}

/** Returns whether a running node possibly has not sent a heartbeat to this leader yet. */
export const awaitsFirstHeartbeats = ({ graceUntil, config }: AssignerState, now: number): boolean =>
  now < graceUntil - config.lostMs + firstHeartbeatsMs;

/** Returns the nodes on the machine of the submitter. */
export const listOwnNodes = ({ record }: TrackedJob): readonly NodeId[] => record.spec.workspace?.ownNodes ?? [];

const isExpected = (job: TrackedJob, node: NodeId): boolean => job.ranOn.has(node) || listOwnNodes(job).includes(node);

function findAwaited(state: AssignerState, job: TrackedJob, now: number): Waiting | undefined {
  if (awaitsNewNodes(state, job, now) && !areNewNodesUseless(job)) return explainNewNodes(state);
  if (awaitsFirstHeartbeats(state, now))
    return { code: 'leader', text: 'The leader waits for the first heartbeats of the nodes.' };
  const expected = new Set([...listOwnNodes(job).filter((name) => mayBePermitted(job, name)), ...job.ranOn]);
  const down = [...expected].filter((name) => isDown(state, name, now));
  if (down.length > 0)
    return { code: 'workspace', text: `It waits for the return of ${formatList(down)}.`.slice(0, 300) };
  // The remedy for a copy that has left helps more than a wait for an unknown node.
  if ([...job.incompatible.values()].some(({ hasLeft }) => hasLeft)) return undefined;
  // The store does not say where a job has run. If even a node of the submitter refuses, the proof or the folder was deleted.
  if (job.hasRunEarlier && !listOwnNodes(job).some((name) => lacksWorkspace(job.incompatible.get(name)?.reason)))
    return { code: 'workspace', text: 'It waits for the return of a node on which it has run.' };
  return undefined;
}

/** Returns whether the nodes that an allocator has brought refuse the job too. */
function areNewNodesUseless({ incompatible, ranOn, hasRunEarlier, compatibleAt = -Infinity }: TrackedJob): boolean {
  const refusals = [...incompatible.values()].filter(
    ({ isTemporary, askedAt }) => isTemporary === true && askedAt >= compatibleAt,
  );
  return refusals.length >= (ranOn.size > 0 || hasRunEarlier ? newRefusalsMax : 1);
}

/** The leader knows only the name of a node that is down, so the node may have any label. An ID probably names another node. */
function mayBePermitted({ record }: TrackedJob, node: NodeId): boolean {
  const { name = [], id = [] } = record.spec.options.placement ?? {};
  return id.length === 0 && isPermitted({ name }, toLabelledNode(node, undefined));
}

/** Returns whether the leader has no recent heartbeat of the node. */
export const isDown = ({ nodes, slotless, config }: AssignerState, node: NodeId, now: number): boolean =>
  !nodes.has(node) && now - (slotless.get(node) ?? -Infinity) > config.lostMs;

function createFailure(refusals: Refusals): Failure {
  const groups = new Map<string, NodeId[]>();
  const left = refusals.filter(([, { hasLeft }]) => hasLeft);
  for (const [node, { reason, hasLeft }] of new Map([...left, ...refusals])) {
    const text = `${hasLeft === true ? ' left the job, because' : ':'} ${reason.message}`;
    groups.set(text, [...(groups.get(text) ?? []), node]);
  }
  const reasons = shortenList([...groups].map(([text, nodes]) => `${formatList(nodes)}${text}`));
  return {
    code: 'WORKSPACE_UNAVAILABLE',
    message: truncateMessage(`no node can run items in your environment: ${reasons.join('; ')}`),
    hint:
      left.find(([, { reason }]) => reason.hint !== undefined)?.[1].reason.hint ??
      "--sandbox uses the nodes' own programs",
  };
}
