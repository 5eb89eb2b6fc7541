import { type ClusterClient, readPastEvents } from '@das/client';
import type { JobView } from '@das/contracts';

/** Returns the notes that name the items of a job that have run a second time. Only a command in place has them (ADR 102). */
export async function readRepeatNotes(client: ClusterClient, job: JobView): Promise<string[]> {
  const notes: string[] = [];
  if (job.workspace === undefined || job.outputFormat === undefined) return notes;
  await readPastEvents(client, job.id, (event) => {
    if (event.event === 'note' && event.namesRepeats === true) notes.push(event.message);
  });
  return notes;
}
