/* Turns the events of a job into the lines that its code has printed. */
import { type ClusterClient, followJob } from '@das/api-client';
import { type JobEvent, type JobView, parsePartId } from '@das/contracts';
import type { LogLine } from './types.js';

type LogEvent = Extract<JobEvent, { event: 'log' }>;

/** Yields the past and the future log events of a job, and reads them no faster than its consumer. @throws ProblemError, NoClusterError. */
export function followLogEvents(client: ClusterClient, job: string, signal: AbortSignal): AsyncIterable<LogEvent> {
  const { readable, writable } = new TransformStream<LogEvent, LogEvent>();
  const writer = writable.getWriter();
  const pass = (event: JobEvent): Promise<void> | undefined =>
    event.event === 'log' ? writer.write(event) : undefined;
  followJob(client, job, pass, signal, { logs: true })
    .then(
      () => writer.close(),
      (thrown: unknown) => writer.abort(thrown),
    )
    // The consumer has left.
    .catch(() => undefined);
  return readable;
}

/** A node divides a long line, and a line that is written slowly. Its pieces are joined, because a part of a JSON line is useless. */
export async function* toLogLines(
  events: AsyncIterable<LogEvent>,
  { traceId }: Pick<JobView, 'traceId'>,
): AsyncGenerator<LogLine, void> {
  const begun = new Map<string, LogLine>();
  for await (const { job, at, node, part, attempt, stream, lines, unfinished = [] } of events) {
    const source = { job, ...describeItems(part), traceId, stream, node, at };
    const writer = `${part} ${attempt} ${stream}`;
    for (const [position, piece] of lines.entries()) {
      const line = { ...source, text: (begun.get(writer)?.text ?? '') + piece };
      begun.delete(writer);
      if (unfinished.includes(position)) begun.set(writer, line);
      else yield line;
    }
  }
  yield* begun.values();
}

function describeItems(part: string): Pick<LogLine, 'item' | 'items'> {
  const { kind, from = 0, to = 0 } = parsePartId(part) ?? {};
  if (kind !== 'map') return {};
  return { items: { from, to }, ...(to - from === 1 && { item: from }) };
}
