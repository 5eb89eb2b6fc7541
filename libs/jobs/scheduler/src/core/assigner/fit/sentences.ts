import {
  type Failure,
  type HostReport,
  type Note,
  explainNoneFits,
  fitsAnySlot,
  isPermitted,
  knowsOptions,
  listNewOptions,
  annotateAmount,
  joinAnnotations,
} from '@das/contracts';
import { type NodeId, markSender, toOneLine } from '@das/kernel';
import { nodeWaitMsMax } from '../config.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { isOffLimits } from './admission.js';
import type { Refusal, Verdict } from '../tracker/job-fits.js';
import { type Fit, isHeld, returnsMax } from '../tracker/fit-transitions.js';

/* The texts for states and verdicts. No decision reads them. */

/** Maximum number of lost nodes in a note. */
const listedNodesMax = 5;

export const describeFailedStart = ({ reason = 'it could not start' }: HostReport): Failure => ({
  code: 'NODE_NONE_FITS',
  message: reason,
  hint: 'das status shows the next step for each host',
});

/** Returns the note for a pause or a refusal that is about to begin. The node statistics explain the nodes that leave a job. */
export function describeChange(job: TrackedJob, node: NodeId, before: Fit, after: Fit): Note | undefined {
  if (!isHeld(after)) return undefined;
  const { cause, returns, reason } = after;
  // The extension of the job explains these pauses.
  if (cause === 'files' || cause === 'client' || cause === 'question') return undefined;
  // The node statistics give a host without a sandbox its note.
  if (reason.code === 'NODE_NONE_FITS' && namesHosts(job)) return undefined;
  const { message, annotations } = reason;
  const quote = (lead: string): Note => ({ message: markSender(node, `${lead}: ${message}`), annotations });
  if (cause !== 'returns') return isHeld(before) ? undefined : quote('cannot run this job');
  const isThird = returns === returnsMax && before.kind === 'paused';
  return isThird ? quote(`could not run its items ${returns} times in a row`) : undefined;
}

/** Explains why none of the available nodes is suitable for the job. */
export function explainNoneSuitable({ nodes }: AssignerState, job: TrackedJob): Note {
  const { record } = job;
  const { placement } = record.spec.options;
  // Nothing is known about a node before its first heartbeat.
  const offered = [...nodes.values()].filter((node) => node.epoch !== '' && !isOffLimits(job, node));
  const all = offered.map(({ labelled }) => labelled);
  const used = listNewOptions(record.spec.options);
  const placed = offered.filter(({ labelled }) => isPermitted(placement, labelled));
  if (placed.length > 0 && !placed.some((node) => knowsOptions(node, used)))
    return { message: `the available nodes need an upgrade for its option ${used.join(', ')}` };
  if (placed.length > 0 && !fitsAnySlot(record.spec.options))
    return {
      message: 'the available nodes are too small for its --cpus, --memory or --gpus',
      annotations: [annotateAmount('cpus'), annotateAmount('memoryBytes'), annotateAmount('gpus')],
    };
  return { message: placement === undefined ? 'no node is available' : explainNoneFits(placement, all) };
}

export const namesHosts = ({ record }: TrackedJob): boolean => Object.keys(record.spec.options.hosts ?? {}).length > 0;

function joinReasons(refusals: readonly Refusal[]): Note {
  const message = refusals.map(({ node, reason }) => `${node}: ${toOneLine(reason.message)}`).join('; ');
  const annotations = joinAnnotations(refusals.map(({ reason }) => reason));
  return { message, ...(annotations.length > 0 && { annotations }) };
}

export function describeWaitNote(state: AssignerState, job: TrackedJob, { waiting, away, refusals }: Verdict): Note {
  if (waiting !== undefined)
    return { message: `${namesHosts(job) ? 'the job waits' : 'no node can run this job now'}. ${waiting.text}` };
  const lost = away.length === 0 ? '' : ` (unavailable: ${away.slice(-listedNodesMax).join(', ')})`;
  const reasons = refusals.length > 0 ? joinReasons(refusals) : explainNoneSuitable(state, job);
  const wait = `It waits up to ${nodeWaitMsMax / 60_000} minutes for a suitable node${lost}`;
  return { ...reasons, message: `no node can run this job now. ${wait}. ${reasons.message}` };
}

export function describeFailure(state: AssignerState, job: TrackedJob, { refusals }: Verdict): Failure {
  const [first] = refusals;
  const hint = 'run das nodes to see the labels and sizes';
  if (first === undefined) return { code: 'NODE_NONE_FITS', ...explainNoneSuitable(state, job), hint };
  const reasons = joinReasons(refusals);
  return {
    ...(first.reason as Failure),
    ...reasons,
    node: first.node,
    message: `no node can run this job: ${reasons.message}`,
  };
}
