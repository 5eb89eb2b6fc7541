import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';
import type { ManifestFolder } from './manifest-folder.js';

/** The access that a job gives to machines of a cluster. */
export interface Access {
  readonly cluster: string;
  readonly nodes: readonly string[];
  readonly folders: readonly string[];
}

/** Records that the person gets the note about an access. Returns whether any machine gets these folders for the first time. An error only repeats the note. */
export function markAnnounced(manifests: ManifestFolder, { cluster, nodes, folders }: Access): boolean {
  const shelf = join(manifests.path, 'announced');
  const toFile = (node: string): string =>
    join(
      shelf,
      createHash('sha256')
        .update(JSON.stringify([cluster, node, folders.toSorted()]))
        .digest('hex'),
    );
  const missing = nodes.map(toFile).filter((file) => !existsSync(file));
  tryOr(() => {
    mkdirSync(shelf, { recursive: true, mode: 0o700 });
    for (const file of missing) writeFileSync(file, '', { mode: 0o600 });
  }, undefined);
  return missing.length > 0;
}
