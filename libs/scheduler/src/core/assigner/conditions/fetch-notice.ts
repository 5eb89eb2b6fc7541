import { type Waiting, formatList } from '@das/contracts';
import { formatBytes } from '@das/kernel';
import type { AssignerState, TrackedJob } from '../state.js';
import { listAttemptsOn, listCopies } from './outlook.js';

/** Names the nodes whose attempts mostly wait for files that they fetch. Returns undefined if there are none. */
export function explainFetching(state: AssignerState, job: TrackedJob): Waiting | undefined {
  const attempts = listCopies(state, job).flatMap((node) => listAttemptsOn(node, job));
  const fetching = attempts.filter(
    ({ waitsForFiles, onCopy, node }) => waitsForFiles && ((onCopy?.bytes ?? 0) > 0 || job.fits.isFetching(node)),
  );
  if (fetching.length === 0) return undefined;
  const names = [...new Set(fetching.map(({ node }) => node))];
  const bytes = fetching.reduce((sum, { onCopy }) => sum + (onCopy?.bytes ?? 0), 0);
  const amount = bytes === 0 ? '' : ` (${formatBytes(bytes)} so far)`;
  const text = `${formatList(names)} ${names.length === 1 ? 'is' : 'are'} fetching your files${amount}.`;
  return { code: 'fetch', text: text.slice(0, 300), used: Math.ceil(job.liveSlots) };
}
