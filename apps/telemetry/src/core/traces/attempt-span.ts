import { type Failure, type ListedPart, describePart, benignEndReasons } from '@das/contracts';
import type { PlannedSpan, SpanAttributes } from './planned-span.js';

export type Attempt = ListedPart['attempts'][number];

/** Returns the span of an attempt with its phases, without an ID and a link. */
export function toAttemptSpan(part: ListedPart, attempt: Attempt): PlannedSpan {
  const { node, startedAt: start, endedAt = start, state, reason } = attempt;
  // Jaeger lengthens a span without duration, which could then end after its parent.
  const end = Math.max(start + 1, endedAt);
  const failures = state === 'committed' ? (part.failures ?? (part.failure ? [part.failure] : [])) : [];
  return {
    name: formatName(part, attempt),
    service: 'executor',
    node,
    start,
    end,
    attributes: {
      'das.part': part.part,
      'das.attempt': attempt.attempt,
      'das.node': node,
      'das.term': attempt.term,
      // Spans count items from 1, like the command line and the dashboard. Only the ID of the part counts from 0.
      ...(part.kind === 'map' && { 'das.items.first': part.from + 1, 'das.items.last': part.to }),
      'das.attempt.state': state,
      'das.attempt.reason': reason,
    },
    error: state === 'committed' ? failures[0]?.message : findError(attempt),
    exceptions: failures.map(toException),
    children: toPhases(attempt, start, end),
  };
}

/** Returns a name such as `map items 4-6 on node-2` or `map item 5 on node-1, try 2`. */
function formatName({ part, kind, tries }: ListedPart, { node }: Attempt): string {
  const work = kind === 'map' ? `map ${describePart(part)}` : describePart(part);
  return `${work} on ${node}${tries > 0 ? `, try ${tries + 1}` : ''}`;
}

/** Returns why an attempt has no commit, or undefined if it was no longer needed. */
const findError = ({ reason = 'the attempt did not end' }: Attempt): string | undefined =>
  Object.values<string>(benignEndReasons).includes(reason) ? undefined : reason;

const toException = ({ code, message, traceback, item }: Failure): SpanAttributes => ({
  'exception.type': code,
  'exception.message': message,
  'exception.stacktrace': traceback,
  'das.item': item === undefined ? undefined : item + 1,
});

/**
 * Returns the phases that took time. The order is simplified, because an attempt can fetch input several times. The commit takes the rest
 * of the time. The node measures the other phases with its own clock, so they are cut at the end of the attempt.
 */
function toPhases({ node, phases }: Attempt, start: number, end: number): PlannedSpan[] {
  if (phases === undefined) return [];
  const [queuedMs = 0, startMs = 0, fetchMs = 0, runMs = 0] = phases;
  const prepared = { 'das.start_worker.ms': startMs, 'das.fetch_input.ms': fetchMs };
  let at = start;
  const take = (name: string, ms: number, more: Partial<PlannedSpan> = {}): PlannedSpan[] => {
    const from = at;
    at = Math.min(end, at + ms);
    return at === from ? [] : [{ name, service: 'executor', node, start: from, end: at, children: [], ...more }];
  };
  return [
    ...take('queued', queuedMs),
    ...take('prepare', startMs + fetchMs, { attributes: prepared }),
    ...take('run', runMs),
    ...take('commit', Infinity, { service: 'results-store' }),
  ];
}
