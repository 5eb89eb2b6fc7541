import { dirname } from 'node:path';
import { listNextExtents, selectNeighbours } from '../../core/batches.js';
import type { ExtentFetcher } from '../extent-fetcher.js';
import type { Access, Prefetcher, SoftwareSource } from './prefetcher.js';

/** Fetches the next extents of a file that an item reads. For software, it also fetches similar files of the same folder. */
export class ReadAhead implements Prefetcher {
  constructor(
    private readonly extents: Pick<ExtentFetcher, 'prefetch'>,
    private readonly getSoftware: () => SoftwareSource,
    private readonly isWanted: () => boolean,
  ) {}

  observe(access: Access): void {
    if (access.kind !== 'read') return;
    const { wanted, isSoftware, isInSequence } = access;
    const next = listNextExtents(wanted, isSoftware, isInSequence);
    if (!isSoftware) return this.extents.prefetch(next, { isSoftware, isUrgent: true, isWanted: this.isWanted });
    const software = this.getSoftware();
    const neighbours = selectNeighbours(wanted, software.index.known.listFiles(dirname(wanted.path)));
    software.prefetch([...next, ...neighbours.filter(({ path }) => software.index.isSoftware(path))], true);
  }
}
