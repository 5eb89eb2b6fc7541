import {
  type Failure,
  type Pin,
  type Waiting,
  explainNoneFits,
  fitsAnySlot,
  formatList,
  isPermitted,
  knowsOptions,
  limits,
  listNewOptions,
  nameItem,
  shortenList,
  type HostReport,
} from '@das/contracts';
import { type NodeId, markSender, toOneLine } from '@das/kernel';
import { nodeWaitMsMax } from '../config.js';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { isOffLimits, listOwnNodes } from './admission.js';
import { repeatsMax } from '../tracker/remote-scores.js';
import type { Refusal, Verdict } from '../tracker/job-fits.js';
import { type Fit, isHeld, returnsMax } from '../tracker/fit-transitions.js';

/* The texts for states and verdicts. No decision reads them. */

/** Maximum number of lost nodes in a note. */
const listedNodesMax = 5;

export const unnamedRemoteNode: Failure = {
  code: 'WORKSPACE_UNAVAILABLE',
  message: 'it does not share your files, and a command runs remotely only if --node names the node',
};

export const describeRemoteOnlyFailure = (
  { item, message }: NonNullable<Pin['suspicion']>,
  { record }: TrackedJob,
): Failure => ({
  code: 'WORKSPACE_UNAVAILABLE',
  message: `${item === undefined ? 'the script' : nameItem(item)} failed there, but succeeded on your machine: ${message}`,
  ...(record.spec.workspace?.hostPrograms && {
    hint: 'Add a missing file with --include FILE, or install a missing program there',
  }),
});

export const describeStrikes = ({ message, hint }: Failure): Failure => ({
  code: 'WORKSPACE_UNAVAILABLE',
  message: `it could not run its items ${repeatsMax} times in a row. The last time, ${message}`.slice(
    0,
    limits.messageChars,
  ),
  ...(hint && { hint }),
});

export const describeFailedStart = ({ reason = 'it could not start' }: HostReport): Failure => ({
  code: 'NODE_NONE_FITS',
  message: reason,
  hint: 'das status shows the next step for each host',
});

export const lacksFiles = (fit: Fit): boolean => isHeld(fit) && fit.cause === 'files';

export const describeMissingFiles = (job: TrackedJob): string =>
  `the machine that has submitted the job sends no files. On that machine, run: das job resume ${job.record.spec.job}`;

export const lacksClient = (fit: Fit): boolean => isHeld(fit) && fit.cause === 'client';

export const describeMissingClient = ({ record }: TrackedJob): string =>
  `It starts no item without contact to its client. If that has ended, run das retry ${record.spec.job} on its machine.`;

/** Returns the note for a pause or a refusal that is about to begin. The node statistics explain the nodes that leave a job. */
export function describeChange(job: TrackedJob, node: NodeId, before: Fit, after: Fit): string | undefined {
  if (!isHeld(after)) return undefined;
  const { cause, returns, reason } = after;
  if (cause === 'files') return [...job.fits.limited.values()].some(lacksFiles) ? undefined : describeMissingFiles(job);
  // Only the absent client would read a note. A question explains itself.
  if (cause === 'client' || cause === 'question') return undefined;
  // The node statistics give a host without a sandbox its note.
  if (reason.code === 'NODE_NONE_FITS' && namesHosts(job)) return undefined;
  if (cause !== 'returns')
    return isHeld(before) ? undefined : markSender(node, `cannot run this job: ${reason.message}`);
  const isThird = returns === returnsMax && before.kind === 'paused';
  return isThird ? markSender(node, `could not run its items ${returns} times in a row: ${reason.message}`) : undefined;
}

/** Explains why none of the available nodes is suitable for the job. */
export function explainNoneSuitable({ nodes }: AssignerState, job: TrackedJob): string {
  const { record } = job;
  const { placement } = record.spec.options;
  const offered = [...nodes.values()].filter((node) => !isOffLimits(job, node));
  const all = offered.map(({ labelled }) => labelled);
  const used = listNewOptions(record.spec.options);
  const placed = offered.filter(({ labelled }) => isPermitted(placement, labelled));
  if (placed.length > 0 && !placed.some((node) => knowsOptions(node, used)))
    return `the available nodes need an upgrade for its option ${used.join(', ')}`;
  if (placed.length > 0 && !fitsAnySlot(record.spec.options))
    return 'the available nodes are too small for its --cpus, --memory or --gpus';
  return placement === undefined ? 'no node is available' : explainNoneFits(placement, all);
}

const namesHosts = ({ record }: TrackedJob): boolean => Object.keys(record.spec.options.hosts ?? {}).length > 0;

/** A node of another machine may never return, like a deleted pod. So the text promises only what can end the wait. */
export function describeReturn(job: TrackedJob, away: readonly NodeId[]): Waiting {
  const own = away.filter((node) => listOwnNodes(job).includes(node));
  const next = namesHosts(job)
    ? '. das connects to an SSH host again, and the job then continues'
    : ', and waits until a node starts that can run it';
  const text =
    own.length > 0
      ? `The node on your machine (${formatList(own)}) is down. Start it there with das up or das join.`
      : `It has lost ${formatList(away)}${next}. To give up, run: das cancel ${job.record.spec.job}`;
  return { code: 'workspace', text: text.slice(0, 300) };
}

const listReasons = (refusals: readonly Refusal[]): string =>
  refusals.map(({ node, reason }) => `${node}: ${toOneLine(reason.message)}`).join('; ');

export function describeWaitNote(state: AssignerState, job: TrackedJob, { kind, away, refusals }: Verdict): string {
  if (kind === 'awaitReturn')
    return `${namesHosts(job) ? 'the job waits' : 'no node can run this job now'}. ${describeReturn(job, away).text}`;
  const lost = away.length === 0 ? '' : ` (unavailable: ${away.slice(-listedNodesMax).join(', ')})`;
  const reasons = listReasons(refusals) || explainNoneSuitable(state, job);
  return `no node can run this job now. It waits up to ${nodeWaitMsMax / 60_000} minutes for a suitable node${lost}. ${reasons}`;
}

export function describeFailure(state: AssignerState, job: TrackedJob, { kind, refusals }: Verdict): Failure {
  const [first] = refusals;
  const hint = 'run das nodes to see the labels and sizes';
  if (first === undefined) return { code: 'NODE_NONE_FITS', message: explainNoneSuitable(state, job), hint };
  if (kind === 'failWorkspace') return describeMissingWorkspace(job, refusals);
  return {
    ...(first.reason as Failure),
    node: first.node,
    message: `no node can run this job: ${listReasons(refusals)}`,
  };
}

/** The nodes that have left come first, because their remedy helps most. */
function describeMissingWorkspace(job: TrackedJob, refusals: readonly Refusal[]): Failure {
  const left = refusals.filter(({ kind }) => kind === 'left');
  const groups = new Map<string, NodeId[]>();
  for (const { node, kind, reason } of new Set([...left, ...refusals])) {
    const text = `${kind === 'left' ? ' left the job, because' : ':'} ${toOneLine(reason.message)}`;
    groups.set(text, [...(groups.get(text) ?? []), node]);
  }
  const reasons = shortenList([...groups].map(([text, nodes]) => `${formatList(nodes)}${text}`));
  const own = refusals.filter(({ node }) => listOwnNodes(job).includes(node));
  // Only a host knows whether a sandbox would work there.
  const advisor = [...left, ...own, ...(namesHosts(job) ? refusals : [])].find(({ reason }) => reason.hint);
  const trust = job.record.spec.workspace?.isUntrusted === true ? '; das login --trust lets them use your files' : '';
  return {
    code: 'WORKSPACE_UNAVAILABLE',
    message: `no node can run items in your environment: ${reasons.join('; ')}`,
    hint: advisor
      ? markSender(advisor.node, advisor.reason.hint!).slice(0, 1_000)
      : `--sandbox uses the nodes' own programs${trust}`,
  };
}
