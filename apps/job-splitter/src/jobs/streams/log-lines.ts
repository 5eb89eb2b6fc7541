import {
  type JobEvent,
  type LogLine,
  type LogLines,
  type RequestOf,
  type api,
  limits,
  matchesPart,
} from '@das/contracts';
import type { LoggedEvent } from '@das/messaging';
import { takeFittingJson } from '@das/store-core';

type Query = Omit<RequestOf<typeof api.listLogLines>, 'job'>;

/**
 * Converts log events to the lines that match the query. If `after` is undefined, returns the newest lines and the number of older ones.
 * Otherwise returns the lines after this position. The reply always fits into one message, so it can have fewer lines than `limit`.
 */
export function collectLines(events: AsyncIterable<LoggedEvent>, query: Query): Promise<LogLines> {
  return query.after === undefined ? collectNewest(events, query) : collectAfter(events, query.after, query);
}

async function collectNewest(events: AsyncIterable<LoggedEvent>, query: Query): Promise<LogLines> {
  const { limit } = query;
  let lines: LogLine[] = [];
  let next = 0;
  let count = 0;
  for await (const { seq, event } of events) {
    const added = toLines(event, query);
    lines.push(...added);
    count += added.length;
    next = seq;
    // Remove the older lines only when there are many, because each removal copies all remaining lines.
    if (lines.length > 2 * limit) lines = lines.slice(-limit);
  }
  const newest = takeFittingJson(lines.slice(-limit).reverse(), limits.pageBytesMax).reverse();
  return { lines: newest, next, omitted: count - newest.length, more: false };
}

/**
 * Never separates the lines of one event, even if they exceed `limit` or a page. So a client that continues at `next` gets every line once.
 * Executors keep each event small enough for one message.
 */
async function collectAfter(events: AsyncIterable<LoggedEvent>, after: number, query: Query): Promise<LogLines> {
  const lines: LogLine[] = [];
  let next = after;
  let bytes = 0;
  for await (const { seq, event } of events) {
    const added = toLines(event, query);
    bytes += Buffer.byteLength(JSON.stringify(added));
    const isFull = lines.length >= query.limit || (lines.length > 0 && bytes > limits.pageBytesMax);
    if (isFull) return { lines, next, omitted: 0, more: true };
    lines.push(...added);
    next = seq;
  }
  return { lines, next, omitted: 0, more: false };
}

function toLines(event: JobEvent, query: Query): LogLine[] {
  if (event.event !== 'log') return [];
  const { at, node, part, attempt, stream } = event;
  if ((query.node ?? node) !== node || (query.stream ?? stream) !== stream || !matchesPart(part, query.part ?? ''))
    return [];
  const search = query.search?.toLowerCase();
  const lines = search === undefined ? event.lines : event.lines.filter((text) => text.toLowerCase().includes(search));
  return lines.map((text) => ({ at, node, part, attempt, err: stream === 'stderr', text }));
}
