import { listWantedHosts, namesNodes, isWithheld } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { nodeWaitMsMax } from '../config.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { isProbing, isRestricted, isSelective, isSuitable } from './admission.js';
import type { Refusal, Verdict } from '../tracker/job-fits.js';
import { describeFailedStart, describeFailure, describeWaitNote } from './sentences.js';
import { isExcluded, isHeld } from '../tracker/fit-transitions.js';
import type { JobNote } from '../tracker/outbox.js';

/** Pause between two checks of a job that waits (ms). No event reports that an allocator has ended or a node is drained. */
const reviewMs = 1_000;

/** Lets a job that no available node can run wait or fail. Its clients get one note each time it begins to wait. */
export function reviewFits(state: AssignerState, job: TrackedJob, now: number): void {
  const before = job.fits.verdict;
  const verdict = (job.fits.verdict = decideVerdict(state, job, now));
  if (verdict === undefined) return;
  if (verdict.kind === 'failUnsuitable') {
    job.results.fail(verdict.failure ?? describeFailure(state, job, verdict));
    dropRefusalNotes(state, job, verdict);
  } else if (verdict.kind !== before?.kind && (verdict.kind === 'awaitReturn' || verdict.kind === 'awaitSuitable')) {
    const note = describeWaitNote(state, job, verdict);
    state.outbox.notify(job.record.spec.job, note.message, note);
  }
}

/** The failure states each refusal, so a note that is not yet sent would repeat it. */
function dropRefusalNotes({ outbox }: AssignerState, { record }: TrackedJob, { refusals }: Verdict): void {
  const isRepeat = ({ job, refusedBy }: JobNote): boolean =>
    job === record.spec.job && refusals.some(({ node }) => node === refusedBy);
  outbox.notes = outbox.notes.filter((note) => !isRepeat(note));
}

/** Decides between waiting and failing. Returns undefined while an available node may run the job. */
function decideVerdict(state: AssignerState, job: TrackedJob, now: number): Verdict | undefined {
  const { fits, extension } = job;
  if (extension === undefined && !isRestricted(job)) return undefined;
  const refusals: Refusal[] = [];
  let isDrained = false;
  let isProbed = false;
  for (const node of state.nodes.values()) {
    if (!isSuitable(job, node)) continue;
    const fit = fits.get(node.node);
    if (isExcluded(fit)) refusals.push({ ...fit, node: node.node });
    // A drained node gets no part, so it would never refuse.
    else if (node.drained && !extension?.describeNode(node.node).isExpected) isDrained = true;
    else return undefined;
    isProbed ||= isProbing(fit, node);
  }
  if (isProbed) return fits.verdict;
  const awaited = extension?.findAwaited(now);
  if (awaited !== undefined) return { ...awaited, refusals };
  refusals.push(...listFailedHosts(state, job, now));
  const forHosts = awaitHosts(state, job, refusals, now);
  if (forHosts !== undefined) return forHosts;
  const failure = extension?.describeFailure(refusals);
  if (failure !== undefined) return { kind: 'failUnsuitable', refusals, away: [], failure };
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

/** A new leader also tracks a node that it has never heard, because the store names its attempts. */
export const isDown = ({ nodes, detector }: AssignerState, node: NodeId, now: number): boolean =>
  (nodes.get(node)?.epoch ?? '') === '' && !detector.hasSlotlessHeartbeat(node, now);

/** Returns the next time at which a pause or a wait of the job can end without an event. */
export function findNextFitReview(state: AssignerState, job: TrackedJob, now: number): number {
  const { verdict, limited } = job.fits;
  const times = [...limited.values()].flatMap((fit) => (isHeld(fit) ? [fit.until] : []));
  if (verdict !== undefined) times.push(verdict.until ?? now + reviewMs);
  if (isRestricted(job)) times.push(state.detector.graceUntil);
  return Math.min(...times.filter((at) => at > now));
}
