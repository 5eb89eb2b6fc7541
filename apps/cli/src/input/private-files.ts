import { existsSync, realpathSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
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

/** Matches the home of a cluster, and the variables of a process, such as DAS_TOKEN. */
const privatePattern = /\/\.das\/|^\/proc\/.+\/environ$/;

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
  const isPrivate = await createPrivateTest(env);
  for (const path of paths) {
    const real = followLinks(path);
    if (!isPrivate(real)) continue;
    const subject = real === String(path) ? real : `${String(path)} leads to ${real}, which`;
    throw new UsageError(`${subject} is never sent, because that place can contain keys`, {
      field,
      hint: 'leave the file out; if the job needs it, copy it to another folder, and send the copy',
    });
  }
}

/** Returns a test for paths without links. */
async function createPrivateTest(env: ProcessIo['env']): Promise<(real: string) => boolean> {
  const known = [...(await listPrivatePlaces(env)), ...credentials.map((name) => join(getUserFolder(env), name))];
  const places = [...known, env['DAS_TOKEN_FILE']].flatMap((place) => (place ? followLinks(place) + sep : []));
  // A key can be a link itself, for example to a folder of dotfiles.
  const keys = new Set<string>();
  for (const place of places)
    for (const name of await readdir(place).catch(() => [])) keys.add(followLinks(place + name));
  return (real) =>
    privatePattern.test(real) || keys.has(real) || places.some((place) => (real + sep).startsWith(place));
}

/**
 * Returns a missing file unchanged, because its reader reports it. An input can have a million files, so this avoids the thread pool.
 * @throws UsageError if the real path is too long. Such a file can still be opened, and can be anywhere.
 */
export function followLinks(path: string | Buffer): string {
  try {
    return realpathSync.native(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENAMETOOLONG' || !existsSync(path)) return String(path);
    throw new UsageError(`${String(path)} is never sent, because the path behind its links is too long to check`, {
      hint: 'leave the file out, or move it to a shorter path',
    });
  }
}
