import type { Zone } from '@das/contracts';
import { listAncestors } from '../core/path-names.js';
import type { FolderRead, GrantFolder } from '../proofs/grant-folder.js';

/** Beyond this number of entries, only the upper folders are recorded. So a node can neither fill the disk nor hide a read. */
const exactMax = 10_000;
const upperDepth = 3;

/** Records the folders outside the work and the software that each node reads, for `das job`. */
export class ReadLog {
  readonly #known = new Set<string>();

  constructor(private readonly grants: GrantFolder) {}

  /** Must be called before the node gets a listing of the folder, or a file in it. @throws file system errors. */
  add(node: string, given: string, zone: Zone): void {
    if (zone === 'work' || zone === 'software' || /\/(__pycache__|node_modules)(\/|$)/.test(given)) return;
    const folder = this.#known.size < exactMax ? given : (listAncestors(given).at(-1 - upperDepth) ?? given);
    if (this.#known.has(`${node}\0${folder}`)) return;
    this.grants.append('reads', [{ node, folder } satisfies FolderRead]);
    this.#known.add(`${node}\0${folder}`);
  }
}
