import type { JobEvent } from '@das/contracts';
import { ManifestFolder, markShown } from '@das/local-workspaces';
import type { Context } from '../context.js';

/** Limit for one job. Each record is a file, and a host chooses the number of its notes. */
const recordsMax = 2_000;

/**
 * Returns a test for whether a person gets an event of a job. A standing note is true of every job in a folder, so only the first of them
 * shows it. If several hosts have a note on one topic, the first stands for all. Programs get all events.
 */
export function createNoteFilter(
  { io, isBrief }: Pick<Context, 'io' | 'isBrief'>,
  folder: string | undefined,
): (event: JobEvent) => boolean {
  const shownTopics = new Set<string>();
  let records = 0;
  return (event) => {
    if (!isBrief || event.event !== 'note' || event.standingTopic === undefined) return true;
    records += 1;
    const isNew = records > recordsMax || markShown(new ManifestFolder(io.env), [[folder, event.message]]);
    if (!isNew || shownTopics.has(event.standingTopic)) return false;
    shownTopics.add(event.standingTopic);
    return true;
  };
}
