import type { AttemptOutcome, JobRow, Timeline } from '@das/contracts';
import { formatDuration } from '@das/kernel';
import { formatCount, formatNumber, formatShortTime } from '../format.js';
import type { AttemptDetails } from './selection.js';

/** The entries of the legend. */
export const legend: readonly { readonly outcome: AttemptOutcome; readonly name: string }[] = [
  { outcome: 'done', name: 'Done, quick to slow' },
  { outcome: 'step', name: 'Step' },
  { outcome: 'running', name: 'Running' },
  { outcome: 'again', name: 'Item retried' },
  { outcome: 'failed', name: 'Failed' },
  { outcome: 'lost', name: 'Lost with its node' },
  { outcome: 'spare', name: 'Without a result' },
];

const namesMax = 10;

/** Describes the timeline in a sentence, for people who cannot see it. */
export function describeTimeline({ slots, widths, counts, away }: Timeline, { wallMs = 0, state }: JobRow): string {
  const nodes = new Set(slots.map(([node]) => node)).size;
  const all = Object.values(counts).reduce((sum, count) => sum + count, 0);
  const exceptions = [
    [counts.running, 'running'],
    [counts.failed, 'failed'],
    [counts.lost, 'lost with a node'],
    [counts.spare, 'without a result'],
  ] as const;
  const facts = exceptions.flatMap(([count, what]) => (count > 0 ? [`${formatNumber(count)} ${what}`] : []));
  const lost = [...new Set(away.map(({ node }) => node))];
  return (
    `${formatCount(all, 'attempt')} on ${formatCount(widths?.reduce((sum, width) => sum + width, 0) ?? slots.length, 'slot')} of ${formatCount(nodes, 'node')} in ` +
    `${formatDuration(wallMs)}${state === 'running' ? ' so far' : ''}${facts.length === 0 ? '' : `: ${facts.join(', ')}`}.` +
    (lost.length === 0
      ? ''
      : ` ${lost.length > namesMax ? formatCount(lost.length, 'node') : lost.join(', ')} ${lost.length === 1 ? 'was' : 'were'} unavailable for a time.`)
  );
}

const outcomeTexts: Readonly<Record<AttemptOutcome, string>> = {
  done: 'done',
  step: 'done',
  again: 'done; some items run again',
  failed: 'failed permanently',
  lost: 'lost with its node',
  spare: 'ended without a result',
  running: 'running',
};

/** Describes what an attempt ran: `Items 120 to 135`, `Item 5` or `Step gather`. */
export function describeWork({ kind, item, items }: AttemptDetails): string {
  if (kind !== 'map') return kind === 'reduce' ? `Step reduce, bucket ${formatNumber(item)}` : `Step ${kind}`;
  return items === 1
    ? `Item ${formatNumber(item + 1)}`
    : `Items ${formatNumber(item + 1)} to ${formatNumber(item + items)}`;
}

/**
 * Describes an attempt in two or three lines: duration and outcome; node, slot and attempt number; durations of the phases, if they are
 * known.
 */
export function describeAttempt({ out, ms, node, slot, attempt, phases, isWide }: AttemptDetails): string[] {
  const names = ['queued', 'start', 'fetch', 'run'];
  const phase = phases.flatMap((time, i) => (time > 0 && i > 0 ? [`${names[i]} ${formatShortTime(time)}`] : []));
  const rest = ms - phases.slice(1).reduce((sum, time) => sum + time, 0);
  if (phases.length > 0 && rest > 0 && out !== 'running') phase.push(`commit ${formatShortTime(rest)}`);
  return [
    `${formatShortTime(ms)}, ${outcomeTexts[out]}`,
    `${node}${isWide ? '' : `, slot ${slot + 1}`}${attempt > 1 ? `, attempt ${attempt}` : ''}`,
    ...(phase.length === 0 ? [] : [phase.join(', ')]),
  ];
}

/** Describes a selected attempt in one sentence, for screen readers. */
export const describeSelection = (details: AttemptDetails): string =>
  `${describeWork(details)}: ${describeAttempt(details).slice(0, 2).join('; ')}.`;

/**
 * Returns the filters that find the logs of an attempt. The filter contains an item instead of the ID of the part, because the part may
 * have been divided after the attempt had printed the logs.
 */
export const toLogFilters = ({ node, kind, item }: AttemptDetails): string =>
  new URLSearchParams({ node, part: kind === 'map' ? String(item + 1) : `${kind}:` }).toString();
