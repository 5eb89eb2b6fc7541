import { type FileEntry, fileBlockBytes, fileMessagePaths } from '@das/contracts';

/* A request costs a round trip, so a node asks for the blocks that an item will probably read next together with the one that it reads. */

/** A file that a node knows. */
export interface KnownFile {
  readonly path: string;
  readonly entry: FileEntry;
}

export interface WantedBlock extends KnownFile {
  readonly block: number;
}

/** A larger neighbour travels only when an item reads it (bytes). */
const neighbourBytesMax = 128 * 1024;
const aheadBlocks = { first: 3, most: 128 };

/** Returns the size of a block (bytes). It is 0 beyond the end of the file. */
export const measureBlock = ({ entry, block }: WantedBlock): number =>
  Math.max(0, Math.min(fileBlockBytes, entry.bytes - block * fileBlockBytes));

/** Returns up to `count` blocks of a file, beginning with the block `from`. */
export function listBlocks({ path, entry }: KnownFile, from: number, count: number): WantedBlock[] {
  const length = Math.max(0, Math.min(count, Math.ceil(entry.bytes / fileBlockBytes) - from));
  return Array.from({ length }, (_, index) => ({ path, entry, block: from + index }));
}

/**
 * Returns the blocks to read ahead. `isInSequence`: the node has the block before `wanted`. The distance grows with the part of the file
 * that is read. Programs jump around in their libraries, so software gets few blocks.
 */
export function listNextBlocks(wanted: WantedBlock, isSoftware: boolean, isInSequence: boolean): WantedBlock[] {
  const { first, most } = aheadBlocks;
  const ofData = isInSequence ? Math.min(most, Math.max(first, 8 * wanted.block)) : first;
  return listBlocks(wanted, wanted.block + 1, isSoftware ? Number(isInSequence) * first : ofData);
}

const getExtension = (path: string): string | undefined => /[^/](\.[^./]+)$/.exec(path)?.[1];

/** Selects the small `neighbours` that have the type of a small file: a program that imports one module of a folder usually imports others. */
export function selectNeighbours({ path, entry }: KnownFile, neighbours: Iterable<KnownFile>): WantedBlock[] {
  const extension = getExtension(path);
  // The libraries of a folder belong to different programs.
  if (entry.bytes > fileBlockBytes || extension === undefined || /\.so(\.\d+)*$/.test(path)) return [];
  const isSimilar = (other: KnownFile): boolean =>
    other.entry.kind === 'file' && other.entry.bytes <= neighbourBytesMax && getExtension(other.path) === extension;
  return [...neighbours]
    .filter(isSimilar)
    .slice(0, fileMessagePaths)
    .map((other) => ({ ...other, block: 0 }));
}
