import { realpathSync } from 'node:fs';
import { join, sep } from 'node:path';
import { getUserFolder, listPrivatePlaces } from '@das/platform/basics';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';

/** The places in the home folder in which common programs keep credentials. */
const credentials = [
  '.aws',
  '.azure',
  '.config/gcloud',
  '.config/gh',
  '.docker',
  '.git-credentials',
  '.gnupg',
  '.kube',
  '.netrc',
  '.npmrc',
  '.pgpass',
  '.pypirc',
];

/**
 * Decides whether files may leave this machine. Every way to send files calls it. A project can come from a stranger, so the rule applies
 * to the targets of links. `field` is the option that has selected the files.
 * @throws UsageError if a file is in a place with keys.
 */
export async function checkSentFiles(
  paths: ReadonlyArray<string | Buffer>,
  env: ProcessIo['env'],
  field: string,
): Promise<void> {
  const known = [...(await listPrivatePlaces(env)), ...credentials.map((name) => join(getUserFolder(env), name))];
  const places = [...known, env['DAS_TOKEN_FILE']].flatMap((place) => (place ? followLinks(place) + sep : []));
  for (const path of paths) {
    const real = followLinks(path);
    if (!real.includes(`${sep}.das${sep}`) && !places.some((place) => (real + sep).startsWith(place))) continue;
    const subject = real === String(path) ? real : `${String(path)} leads to ${real}, which`;
    throw new UsageError(`${subject} is never sent, because that place can contain keys`, {
      field,
      hint: 'leave the file out; if the job needs it, copy it to another folder, and send the copy',
    });
  }
}

/** Returns a missing file unchanged, because its reader reports it. An input can have a million files, so this avoids the thread pool. */
export function followLinks(path: string | Buffer): string {
  try {
    return realpathSync.native(path);
  } catch {
    return String(path);
  }
}
