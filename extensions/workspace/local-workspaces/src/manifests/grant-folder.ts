import { appendFileSync, closeSync, copyFileSync, existsSync, mkdirSync, openSync, readSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { tryOr } from '@das/kernel';

/**
 * - `items`: the items that can name a path outside the project.
 * - `places`: the places that the first file service has found for the job, and then the software that items change and the
 *   places that answers open.
 * - `granted`: the new names that nodes have used.
 * - `begun`: a node on which a part has begun.
 * - `reads`: the places outside the software that nodes have read.
 * - `includes`: the paths that nodes have needed, and that the submitter can permit.
 * - `hosts`: the reasons why SSH hosts were not ready when the job ended.
 * - `mounts`: the notes about SSH hosts that cannot mount.
 */
type GrantFile = 'items' | 'places' | 'granted' | 'begun' | 'reads' | 'includes' | 'hosts' | 'mounts';

/** A line of the file `items`: a word, or the number and the JSON text of a command's item. */
export type StoredItem = string | readonly [number: number, json: string];

/** A line of the file `reads`. */
export interface FolderRead {
  readonly node: string;
  readonly folder: string;
}

/** The part of a manifest that grows while its job runs (ADR 29). Each file has one JSON value per line. All methods throw file system errors. */
export class GrantFolder {
  constructor(readonly path: string) {}

  /** With `flush`, the values survive a power cut. */
  append(file: GrantFile, values: readonly unknown[], flush = false): void {
    const path = join(this.path, file);
    mkdirSync(this.path, { recursive: true, mode: 0o700 });
    // The first newline ends the line of a writer that was killed.
    appendFileSync(path, `\n${values.map((value) => JSON.stringify(value)).join('\n')}\n`, { mode: 0o600, flush });
  }

  /** Returns the values of the complete lines from the byte `from`, and the byte that follows them. */
  read<T>(file: GrantFile, from = 0, bytesMax = Infinity): { readonly values: T[]; readonly end: number } {
    const path = join(this.path, file);
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (size <= from) return { values: [], end: from };
    const buffer = Buffer.alloc(Math.min(size - from, bytesMax));
    const descriptor = openSync(path, 'r');
    try {
      readSync(descriptor, buffer, 0, buffer.length, from);
    } finally {
      closeSync(descriptor);
    }
    const bytes = buffer.lastIndexOf('\n') + 1;
    const lines = buffer.toString('utf8', 0, bytes).split('\n').filter(Boolean);
    return { values: lines.flatMap((line) => tryOr(() => [JSON.parse(line) as T], [])), end: from + bytes };
  }

  /** Returns the sorted places outside the software that each node has read. */
  listReads(): Record<string, string[]> {
    const reads = new Map<string, Set<string>>();
    for (const { node, folder } of this.read<FolderRead>('reads').values)
      reads.set(node, (reads.get(node) ?? new Set<string>()).add(folder));
    return Object.fromEntries([...reads].map(([node, folders]) => [node, [...folders].sort()]));
  }

  /** A resubmission has the items of an earlier job. */
  inherit(earlier: GrantFolder): void {
    for (const file of ['granted', 'items'].filter((name) => existsSync(join(earlier.path, name)))) {
      mkdirSync(this.path, { recursive: true, mode: 0o700 });
      copyFileSync(join(earlier.path, file), join(this.path, file));
    }
  }

  async remove(): Promise<void> {
    await rm(this.path, { recursive: true, force: true });
  }
}
