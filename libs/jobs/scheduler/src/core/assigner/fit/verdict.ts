import { getMode, isPermitted, listWantedHosts, namesNodes, toLabelledNode, isWithheld } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { nodeWaitMsMax } from '../config.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { isProbing, isRestricted, isSelective, isSuitable, listOwnNodes, takesWork } from './admission.js';
import type { Refusal, Verdict } from '../tracker/job-fits.js';
import { describeFailedStart, describeFailure, describeWaitNote } from './sentences.js';
import { isExcluded, isHeld, toStoredFit } from '../tracker/fit-transitions.js';
import type { Note } from '../tracker/outbox.js';

/** Every running node sends two heartbeats within this time (ms). */
const firstHeartbeatsMs = 2_000;
/** A job that has run gives up on new nodes after this number of them have refused it in a row. One node may only lack a mount. */
const newRefusalsMax = 3;
/** Pause between two checks of a job that waits (ms). No event reports that an allocator has ended or a node is drained. */
const reviewMs = 1_000;
/** Pause between two checks of a job with remote nodes (ms). It is short while the age of the first items decides whether a remote node starts. */
const remoteReviewMs = { first: 80, later: 400 };

/** Lets a job that no available node can run wait or fail. Its clients get one note each time it begins to wait. */
export function reviewFits(state: AssignerState, job: TrackedJob, now: number): void {
  const before = job.fits.verdict;
  const verdict = (job.fits.verdict = decideVerdict(state, job, now));
  if (verdict === undefined) return;
  if (verdict.kind === 'failUnsuitable' || verdict.kind === 'failWorkspace') {
    job.results.fail(describeFailure(state, job, verdict));
    dropRefusalNotes(state, job, verdict);
  } else if (verdict.kind !== before?.kind && (verdict.kind === 'awaitReturn' || verdict.kind === 'awaitSuitable'))
    state.outbox.notify(job.record.spec.job, describeWaitNote(state, job, verdict));
}

/** The failure states each refusal, so a note that is not yet sent would repeat it. */
function dropRefusalNotes({ outbox }: AssignerState, { record }: TrackedJob, { refusals }: Verdict): void {
  const isRepeat = ({ job, message }: Note): boolean =>
    job === record.spec.job && refusals.some(({ reason }) => message.includes(reason.message));
  outbox.notes = outbox.notes.filter((note) => !isRepeat(note));
}

/** Decides between waiting and failing. Returns undefined while an available node may run the job. */
function decideVerdict(state: AssignerState, job: TrackedJob, now: number): Verdict | undefined {
  const { fits } = job;
  const isLocal = getMode(job.record.spec) === 'workspace';
  if (!isLocal && !isRestricted(job)) return undefined;
  const refusals: Refusal[] = [];
  let isDrained = false;
  let isProbed = false;
  for (const node of state.nodes.values()) {
    if (!isSuitable(job, node)) continue;
    const fit = fits.get(node.node);
    if (isExcluded(fit)) refusals.push({ ...fit, node: node.node });
    // A drained node gets no part, so it would never refuse.
    else if (node.drained && !isExpected(job, node.node)) isDrained = true;
    else return undefined;
    isProbed ||= isProbing(fit, node);
  }
  if (isProbed) return fits.verdict;
  // Most nodes never get the environment of a submitter. So a workspace job waits for certain nodes without a limit, or fails at once.
  const awaited = isLocal ? findAwaited(state, job, now) : undefined;
  if (awaited !== undefined) return { away: [], ...awaited, refusals };
  refusals.push(...listFailedHosts(state, job, now));
  const forHosts = awaitHosts(state, job, refusals, now);
  if (forHosts !== undefined) return forHosts;
  if (refusals.some(({ kind }) => kind !== 'refusing')) return { kind: 'failWorkspace', refusals, away: [] };
  if (isDrained || (refusals.length === 0 && !isSelective(job))) return undefined;
  return now < state.detector.graceUntil ? fits.verdict : limitWait(state, job, refusals, now);
}

const hasRefused = (refusals: readonly Refusal[], name: NodeId): boolean => refusals.some(({ node }) => node === name);

function listAbsentHosts(state: AssignerState, { record, fits }: TrackedJob, now: number): NodeId[] {
  const wanted = listWantedHosts(record.spec.options) as NodeId[];
  return wanted.filter((node) => isDown(state, node, now) && !isExcluded(fits.get(node)));
}

/** A host whose node could not start counts as refusing. */
function listFailedHosts(state: AssignerState, job: TrackedJob, now: number): Refusal[] {
  return listAbsentHosts(state, job, now).flatMap((node): Refusal[] => {
    const report = state.detector.hostReports.get(node);
    return report?.state === 'failed' ? [{ node, kind: 'refusing', reason: describeFailedStart(report) }] : [];
  });
}

/** The hosts of a job usually connect after its submission, and one after the other. So the refusal of the first must not end the job. */
function awaitHosts(
  state: AssignerState,
  job: TrackedJob,
  refusals: readonly Refusal[],
  now: number,
): Verdict | undefined {
  const away = listAbsentHosts(state, job, now).filter((node) => !hasRefused(refusals, node));
  // The supervisor has its own limits for a start, and reports its failure.
  const isStarting = away.some((node) => state.detector.hostReports.get(node)?.state === 'starting');
  const since = isStarting ? now : (job.fits.verdict?.since ?? now);
  const until = since + nodeWaitMsMax;
  return away.length > 0 && now < until ? { kind: 'awaitHosts', refusals, away, since, until } : undefined;
}

/** Returns whether the job has reason to count on the node: it is the submitter's, or has had work. */
const isExpected = (job: TrackedJob, node: NodeId): boolean =>
  ['local', 'coldRemote', 'warmRemote'].includes(toStoredFit(job.fits.get(node)).kind)
    ? !isExcluded(job.fits.get(node))
    : listOwnNodes(job).includes(node);

function findAwaited(state: AssignerState, job: TrackedJob, now: number) {
  const { fits, record } = job;
  if (awaitsNewNodes(state, job, now) && fits.newRefusals < (fits.ranAt === undefined ? 1 : newRefusalsMax))
    return { kind: 'awaitNewNodes' } as const;
  if (awaitsFirstHeartbeats(state, now)) return { kind: 'awaitHeartbeats' } as const;
  // The leader knows only the name of a node that is down, so the node may have any label. An ID probably names another node.
  const { name = [], id = [] } = record.spec.options.placement ?? {};
  const own = listOwnNodes(job).filter(
    (node) => id.length === 0 && isPermitted({ name }, toLabelledNode(node, undefined)),
  );
  const others = [...fits.localNodes, ...fits.limited.keys()].filter((node) => isExpected(job, node));
  const away = [...new Set([...own, ...others])].filter((node) => isDown(state, node, now));
  return away.length > 0 ? ({ kind: 'awaitReturn', away } as const) : undefined;
}

/**
 * If the suitable nodes refuse, the limit counts from the last run, or from the loss of a node that can probably run the job. If no node
 * is suitable, it does not begin while the cluster requests nodes.
 */
function limitWait(state: AssignerState, job: TrackedJob, refusals: readonly Refusal[], now: number): Verdict {
  const { fits, record } = job;
  const lost = [...state.detector.lost]
    .filter(([node, { at }]) => now - at < nodeWaitMsMax && !isExcluded(fits.get(node)))
    .filter(
      ([name, { isReserved }]) => !hasRefused(refusals, name) && !isWithheld(record.spec.options, { name, isReserved }),
    );
  const since = refusals.length === 0 ? (fits.verdict?.since ?? now) : undefined;
  const requestedAt = namesNodes(record.spec.options.placement) ? -Infinity : state.nodeRequests.lastReceivedAt;
  const starts =
    since === undefined ? [fits.ranAt ?? -Infinity, ...lost.map(([, { at }]) => at)] : [since, requestedAt];
  const facts = { refusals, away: lost.map(([node]) => node), since, until: nodeWaitMsMax + Math.max(...starts) };
  if (since !== undefined && awaitsNewNodes(state, job, now)) return { kind: 'awaitNewNodes', ...facts };
  return { kind: now < facts.until ? 'awaitSuitable' : 'failUnsuitable', ...facts };
}

/** Returns whether new nodes can arrive for the job. Their names are new, so they never fit a job that names its nodes. */
export const awaitsNewNodes = (state: AssignerState, { record }: TrackedJob, now: number): boolean =>
  now - state.nodeRequests.lastReceivedAt <= state.config.lostMs && !namesNodes(record.spec.options.placement);

const awaitsFirstHeartbeats = ({ detector, config }: AssignerState, now: number): boolean =>
  now < detector.graceUntil - config.lostMs + firstHeartbeatsMs;

/** A new leader also tracks a node that it has never heard, because the store names its attempts. */
const isDown = ({ nodes, detector }: AssignerState, node: NodeId, now: number): boolean =>
  (nodes.get(node)?.epoch ?? '') === '' && !detector.hasSlotlessHeartbeat(node, now);

/**
 * Returns a local node that is down, if a part must wait for it. A remote node cannot tell which items of a command have run. It would also
 * get no files while the machine of the submitter is away.
 */
export function findUnavailableLocalNode(state: AssignerState, job: TrackedJob, now: number): NodeId | undefined {
  const own = listOwnNodes(job);
  const parts = [...job.parts.values()];
  if (job.record.spec.command !== undefined && parts.some(({ pin }) => pin !== undefined))
    return [...own, ...job.fits.localNodes].find((node) => isDown(state, node, now));
  return own.find((node) => isDown(state, node, now) && parts.some(({ lostOn }) => lostOn === node));
}

/** Returns whether a node possibly runs the job locally. A node that has not answered yet counts, until it returns its first part. */
export function hasLocalNode(state: AssignerState, job: TrackedJob, now: number): boolean {
  const { fits, record } = job;
  // A command that runs once cannot be repeated locally.
  if (record.spec.command?.once === true) return false;
  for (const node of state.nodes.values())
    if (!fits.isRemote(node.node) && !isExcluded(fits.get(node.node)) && takesWork(job, node)) return true;
  if (findUnavailableLocalNode(state, job, now) !== undefined) return true;
  const isUnheard = (node: NodeId): boolean => isDown(state, node, now) && !state.detector.lost.has(node);
  return awaitsFirstHeartbeats(state, now) && listOwnNodes(job).some(isUnheard);
}

/** Returns the next time at which a pause or a wait of the job can end without an event. */
export function findNextFitReview(state: AssignerState, job: TrackedJob, now: number): number {
  const { verdict, limited, waitingSince, remoteBenefit } = job.fits;
  const times = [...limited.values()].flatMap((fit) => (isHeld(fit) ? [fit.until] : []));
  if (verdict !== undefined) times.push(verdict.until ?? now + reviewMs);
  if (isRestricted(job)) times.push(state.detector.graceUntil);
  const isActive = waitingSince !== undefined || job.attempts.count > 0;
  const isFirst = waitingSince !== undefined && job.times.msPerItem === undefined && !remoteBenefit.wantsColdNode;
  if (limited.size > 0 && isActive && job.record.spec.workspace?.mayRunRemotely === true)
    times.push(now + remoteReviewMs[isFirst ? 'first' : 'later']);
  return Math.min(...times.filter((at) => at > now));
}
