import type { LogLine, LogLines } from '@das/contracts';
import type { LoggedEvent } from '@das/messaging';

interface Range {
  /** Position of the last event that the client has, or undefined for the newest lines. */
  readonly after: number | undefined;
  readonly limit: number;
}

/**
 * Converts log events to lines. If `after` is undefined, returns the newest lines and the number of older ones. Otherwise returns the lines
 * after this position. The lines of one event are then never separated, even if they exceed `limit`. So a client that continues at `next`
 * gets every line once.
 */
export async function collectLines(events: AsyncIterable<LoggedEvent>, { after, limit }: Range): Promise<LogLines> {
  let lines: LogLine[] = [];
  let next = after ?? 0;
  let omitted = 0;
  for await (const { seq, event } of events) {
    next = seq;
    if (event.event !== 'log') continue;
    const { at, node, part, attempt, stream } = event;
    lines.push(...event.lines.map((text) => ({ at, node, part, attempt, err: stream === 'stderr', text })));
    if (after !== undefined && lines.length >= limit) break;
    // Remove the older lines only when there are many, because each removal copies all remaining lines.
    if (after === undefined && lines.length > 2 * limit) {
      omitted += lines.length - limit;
      lines = lines.slice(-limit);
    }
  }
  if (after !== undefined) return { lines, next, omitted };
  return { lines: lines.slice(-limit), next, omitted: omitted + Math.max(0, lines.length - limit) };
}
