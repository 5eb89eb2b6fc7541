import {
  type Failure,
  type Pin,
  type Waiting,
  formatList,
  limits,
  nameItem,
  shortenList,
  annotateOption,
} from '@das/contracts';
import { type NodeId, markSender, toOneLine } from '@das/kernel';
import { type Fit, type Refusal, isHeld, namesHosts } from '@das/scheduler/core';
import { repeatsMax } from './remote-scores.js';
import { type WorkspaceJob, listOwnNodes } from './workspace-job.js';

/* The texts for the states and verdicts of a workspace job. No decision reads them. */

export const unnamedRemoteNode: Failure = {
  code: 'WORKSPACE_UNAVAILABLE',
  message: 'it does not share your files, and a command runs remotely only if --node names the node',
};

export const describeRemoteOnlyFailure = (
  { item, message }: NonNullable<Pin['suspicion']>,
  { workspace }: WorkspaceJob,
): Failure => ({
  code: 'WORKSPACE_UNAVAILABLE',
  message: `${item === undefined ? 'the script' : nameItem(item)} failed there, but succeeded on your machine: ${message}`,
  ...(workspace.hostPrograms && {
    hint: 'Add a missing file with --include FILE, or install a missing program there',
  }),
});

export const describeStrikes = ({ message, hint, annotations }: Failure): Failure => ({
  code: 'WORKSPACE_UNAVAILABLE',
  message: `it could not run its items ${repeatsMax} times in a row. The last time, ${message}`.slice(
    0,
    limits.messageChars,
  ),
  ...(hint && { hint }),
  ...(annotations && { annotations }),
});

export const lacksFiles = (fit: Fit): boolean => isHeld(fit) && fit.cause === 'files';

export const describeMissingFiles = (job: WorkspaceJob): string =>
  `the machine that has submitted the job sends no files. On that machine, run: das job resume ${job.record.spec.job}`;

export const lacksClient = (fit: Fit): boolean => isHeld(fit) && fit.cause === 'client';

export const describeMissingClient = ({ record }: WorkspaceJob): string =>
  `It starts no item without contact to its client. If that has ended, run das retry ${record.spec.job} on its machine.`;

/** A node of another machine may never return, like a deleted pod. So the text promises only what can end the wait. */
export function describeReturn(job: WorkspaceJob, away: readonly NodeId[]): Waiting {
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

/** The nodes that have left come first, because their remedy helps most. */
export function describeMissingWorkspace(job: WorkspaceJob, refusals: readonly Refusal[]): Failure {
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
  const trust = job.workspace.isUntrusted === true ? '; das login --trust lets them use your files' : '';
  return {
    code: 'WORKSPACE_UNAVAILABLE',
    message: `no node can run items in your environment: ${reasons.join('; ')}`,
    hint: advisor
      ? markSender(advisor.node, advisor.reason.hint!).slice(0, 1_000)
      : `--sandbox uses the nodes' own programs${trust}`,
    annotations: advisor ? advisor.reason.annotations : [annotateOption('sandbox')],
  };
}
