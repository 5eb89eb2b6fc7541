import {
  type Cause,
  type Failure,
  type FallbackTopic,
  nodeStatisticsLimits,
  hasNodeStatistics,
  onlyHostsHint,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { AssignerState } from '../state.js';
import type { TrackedJob } from '../tracker/tracked-job.js';
import { toStoredFit } from '../tracker/fit-transitions.js';

/* The leader records in the node statistics of a job why a node has not run an item, at the moment when it sees the cause (ADR 27). */

/** Lets the next plan store the state and the causes of a node. */
export function saveFit(state: AssignerState, { record, fits }: TrackedJob, node: NodeId): void {
  const causes = fits.causes.get(node);
  state.outbox.unsavedFits.push({
    job: record.spec.job,
    node,
    fit: toStoredFit(fits.get(node)),
    ...(causes && { causes }),
  });
}

/** Records a cause once. Each kind has its own limit, so that many refusals cannot hide a clash. */
export function recordCause(state: AssignerState, job: TrackedJob, node: NodeId, cause: Cause): void {
  const known = job.fits.causes.get(node) ?? [];
  const alike = known.filter(({ kind }) => kind === cause.kind);
  if (!hasNodeStatistics(job.record.spec) || alike.length >= nodeStatisticsLimits.causesPerKindMax) return;
  if (alike.some(({ topic }) => topic === cause.topic)) return;
  job.fits.causes.set(node, [...known, cause]);
  saveFit(state, job, node);
}

const shorten = (text: string): string => text.slice(0, nodeStatisticsLimits.textChars);

/** Returns the cause for a text of a node. */
export const toNodeCause = ({ message, hint, annotations }: Omit<Failure, 'code'>, topic?: FallbackTopic): Cause => ({
  kind: 'refused',
  topic: shorten(message),
  ...topic,
  message: shorten(message),
  ...(hint && { hint: shorten(hint) }),
  ...(annotations && { annotations }),
});

const seeNodes = 'Run `das nodes` to see known problems';

const delays = {
  costly: ['other machines had already fetched your files in vain', onlyHostsHint],
  turn: ['other machines were still fetching your files', onlyHostsHint],
  pinned: ['only your machine could run the waiting items', 'Run `das job last` to see why'],
  limit: ['the job already ran as many items as its options allow', 'Raise --jobs'],
  files: ['the files of the job were unavailable there', 'Keep your machine connected while the job runs'],
  question: ['the items there needed your permission first', 'Add --include for the paths that they need'],
  returned: ['the work came back without a result', seeNodes],
  busy: ['other jobs used the slots there', 'Run `das jobs` to see them'],
} as const;
export type Delay = keyof typeof delays;

export function toDelay(topic: Delay): Cause {
  const [message, hint] = delays[topic];
  return { kind: 'unused', topic, message, hint };
}

export const lostNode: Cause = { kind: 'lost', topic: '', message: 'the connection was lost', hint: seeNodes };
