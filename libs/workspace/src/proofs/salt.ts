import { existsSync, mkdirSync, readFileSync, linkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createFileSync } from '@das/durable';
import { createId } from '@das/platform/basics';
import { type ProofFolder, createWorkspaceKey } from './proof-folder.js';

/**
 * Returns the secret from which this user's file services derive the versions of files. It stays the same for all jobs, so that nodes can keep
 * their caches. @throws file system errors.
 */
export function readSalt(proofs: ProofFolder): string {
  const file = join(proofs.path, 'salt');
  if (!existsSync(file)) {
    mkdirSync(proofs.path, { recursive: true, mode: 0o700 });
    // Another service must not read an incomplete salt.
    const fresh = `${file}.${createId()}`;
    try {
      createFileSync(fresh, createWorkspaceKey());
      linkSync(fresh, file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    } finally {
      rmSync(fresh, { force: true });
    }
  }
  return readFileSync(file, 'utf8');
}
