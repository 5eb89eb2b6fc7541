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
export const markAnnounced = (manifests: ManifestFolder, { cluster, nodes, folders }: Access): boolean =>
  markShown(
    manifests,
    nodes.map((node) => [cluster, node, folders.toSorted()]),
  );

/** Records that the person gets a note about these facts, which are values of JSON. Returns whether one is new. An error only repeats the note. */
export function markShown(manifests: ManifestFolder, facts: readonly unknown[]): boolean {
  const manifestState = join(manifests.path, 'announced');
  const toFile = (fact: unknown): string =>
    join(manifestState, createHash('sha256').update(JSON.stringify(fact)).digest('hex'));
  const missing = facts.map(toFile).filter((file) => !existsSync(file));
  tryOr(() => {
    mkdirSync(manifestState, { recursive: true, mode: 0o700 });
    for (const file of missing) writeFileSync(file, '', { mode: 0o600 });
  }, undefined);
  return missing.length > 0;
}
