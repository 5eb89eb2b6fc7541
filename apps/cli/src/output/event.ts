import { type ClusterClient, readPastEvents } from '@das/api-client';
import type { JobEvent, JobView } from '@das/contracts';
import { assertNever, toIsoString, toOneLine } from '@das/kernel';
import { formatProgress, toJobProgress } from '../core/progress.js';

/** Formats an event as a line, for example `2026-01-01T00:00:00.000Z j-… state   running`. */
export const formatEvent = (event: JobEvent): string =>
  `${toIsoString(event.at)}  ${event.job}  ${event.event.padEnd(8)}  ${toOneLine(describeEvent(event))}`;

function describeEvent(event: JobEvent): string {
  switch (event.event) {
    case 'state':
      return describeState(event);
    case 'progress':
      return formatProgress(toJobProgress(event));
    case 'note':
      return event.message;
    case 'log':
      return event.lines.join(' | ');
    case 'output':
      return `${event.pieces.length} pieces from ${event.node}`;
    case 'alert':
      return event.alert.text;
    default:
      return assertNever(event);
  }
}

/** Describes a change of state, for example `running` or `failed: <reason>`. */
const describeState = ({ state, failure }: Extract<JobEvent, { event: 'state' }>): string =>
  failure === undefined ? state : `${state}: ${failure.message}`;

/** Parses a line of a log, which has the form `[node source] text`. The source names items or a step. */
export function parseLogLine(line: string): { node?: string; source?: string; line: string } {
  const [, node, source, text] = /^\[(\S+) ([^\]]+)\] (.*)$/s.exec(line) ?? [];
  return node === undefined || source === undefined || text === undefined ? { line } : { node, source, line: text };
}

/** Returns the notes that name the items of a job that have run a second time. Only a workspace job with a command has them (ADR 26). */
export async function readRepeatNotes(client: ClusterClient, job: JobView): Promise<string[]> {
  const notes: string[] = [];
  if (job.workspace === undefined || job.outputFormat === undefined) return notes;
  await readPastEvents(client, job.id, (event) => {
    if (event.event === 'note' && event.namesRepeats === true) notes.push(event.message);
  });
  return notes;
}
