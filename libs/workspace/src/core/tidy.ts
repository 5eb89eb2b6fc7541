import type { JobNote } from './proof.js';

const dayMs = 86_400_000;
/** A client that was killed during its submission has never learned the ID of its job. */
const unnamedMs = dayMs;
/** The cluster of a job can disappear for ever, or get another identity. */
const unreachableMs = 90 * dayMs;

/** Returns whether a client can ask for the job of a note. Another cluster or user would take the job for deleted. */
export const canAskFor = (
  note: JobNote,
  client: Pick<JobNote, 'cluster' | 'user'>,
): note is JobNote & { job: string } =>
  note.job !== undefined && note.cluster === client.cluster && (note.user ?? client.user) === client.user;

/** Returns whether a file that no client has confirmed for `ageMs` is deleted. `note` is undefined if the file is damaged. */
export const isAbandoned = (note: JobNote | undefined, ageMs: number): boolean =>
  ageMs > (note?.job === undefined ? unnamedMs : unreachableMs);
