import { type Waiting, formatList } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import {
  type AssignerState,
  type JobLoad,
  type WaitingTopic,
  countJobSlots,
  isHeld,
  listWithheld,
  takesWork,
} from '@das/scheduler/core';
import { countQueued } from './next-parts.js';
import { countLostSlots } from './remote-benefit.js';
import { describeMissingClient, describeMissingFiles, describeReturn, lacksClient, lacksFiles } from './sentences.js';
import { findUnavailableLocalNode } from './verdict.js';
import { type WorkspaceJob, listAttemptsOn, listLocalNodes, listRemoteNodes } from './workspace-job.js';

/* Tells the clients of a workspace job how fast it runs, and why it waits. */

/** The time per item is measured locally, so a slot of a remote node counts only with its pace. */
export function correctLoad(state: AssignerState, job: WorkspaceJob, load: JobLoad): JobLoad {
  const { slots } = load;
  const running = load.running - countQueued(state, job);
  if (job.fits.limited.size === 0 || !job.fits.hasLocalNode) return { running, slots };
  const localSlots = listLocalNodes(state, job).reduce((sum, node) => sum + countJobSlots(job, node), 0);
  return { running, slots: Math.max(Math.min(slots, localSlots), slots - countLostSlots(state, job)) };
}

type Explain = (state: AssignerState, job: WorkspaceJob, now: number) => Waiting | undefined;

export const explanations: Readonly<Record<WaitingTopic, Explain>> = {
  job: explainAbsentSubmitter,
  nodes: explainPausedNodes,
  slots: explainPinnedWork,
  attempts: explainFetching,
};

function explainAbsentSubmitter(state: AssignerState, job: WorkspaceJob): Waiting | undefined {
  if (job.fits.localNodes.size === 0 && [...job.fits.limited.values()].some(lacksClient))
    return { code: 'client', text: describeMissingClient(job) };
  return awaitsFiles(state, job) ? { code: 'files', text: describeMissingFiles(job) } : undefined;
}

/** Returns whether the job has only remote nodes, and all that have not left wait for the file service. */
function awaitsFiles({ nodes }: AssignerState, { fits }: WorkspaceJob): boolean {
  if (fits.hasLocalNode) return false;
  const remoteNodes = [...fits.limited].flatMap(([node, fit]) => (nodes.has(node) ? [fit] : []));
  return remoteNodes.some(lacksFiles) && remoteNodes.every((fit) => 'reason' in fit);
}

function explainPausedNodes(_: AssignerState, job: WorkspaceJob): Waiting | undefined {
  const limited = [...job.fits.limited.values()];
  if (limited.some(lacksFiles)) return { code: 'files', text: describeMissingFiles(job) };
  const refusal = limited.find((fit) => 'reason' in fit);
  if (refusal === undefined || !isHeld(refusal) || refusal.cause !== 'question') return undefined;
  return { code: 'files', text: 'The other machines have paused for a question about a private path.' };
}

function explainPinnedWork(state: AssignerState, job: WorkspaceJob, now: number): Waiting | undefined {
  const { fits, attempts } = job;
  const withheld = fits.hasOnlyPinnedWork ? listWithheld(state, job, now) : [];
  if (!withheld.some((node) => takesWork(job, node) && fits.getRemoteUse(node.node) === 'trial')) return undefined;
  const own = findUnavailableLocalNode(state, job, now);
  const text = 'Only your machine can run its next items, and all slots there are busy.';
  return own === undefined ? { code: 'slots', text, used: Math.ceil(attempts.slots) } : describeReturn(job, [own]);
}

/** Names the nodes whose attempts mostly wait for files that they fetch. Returns undefined if no node waits. */
function explainFetching(state: AssignerState, job: WorkspaceJob): Waiting | undefined {
  const fetching = listRemoteNodes(state, job)
    .flatMap((node) => listAttemptsOn(node, job))
    .flatMap((live) => {
      const { waitsForFiles, remoteProgress } = job.fits.getAttempt(live);
      const bytes = remoteProgress?.bytes ?? 0;
      return waitsForFiles && (bytes > 0 || job.fits.isFetching(live.node)) ? [{ node: live.node, bytes }] : [];
    });
  if (fetching.length === 0) return undefined;
  const names = [...new Set(fetching.map(({ node }) => node))];
  const total = fetching.reduce((sum, { bytes }) => sum + bytes, 0);
  const amount = total === 0 ? '' : ` (${formatBytes(total)})`;
  const text = `${formatList(names)} ${names.length === 1 ? 'is' : 'are'} fetching your files${amount}.`;
  return { code: 'fetch', text: text.slice(0, 300), used: Math.ceil(job.attempts.slots) };
}
