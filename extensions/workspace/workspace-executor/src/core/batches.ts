import { type FileEntry, fileExtentBytes, fileMessagePaths } from '@das/contracts/file-protocol';

/* A request costs a round trip, so a node asks for the extents that an item will probably read next together with the one that it reads. */

/** A file that a node knows. */
export interface KnownFile {
  readonly path: string;
  readonly entry: FileEntry;
}

export interface WantedExtent extends KnownFile {
  readonly extent: number;
}

/** A larger neighbour travels only when an item reads it (bytes). */
const neighbourBytesMax = 128 * 1024;
const aheadExtents = { first: 3, most: 128 };

/** Returns the size of an extent (bytes). It is 0 beyond the end of the file. */
export const measureExtent = ({ entry, extent }: WantedExtent): number =>
  Math.max(0, Math.min(fileExtentBytes, entry.bytes - extent * fileExtentBytes));

/** Returns up to `count` extents of a file, beginning with the extent `from`. */
export function listExtents({ path, entry }: KnownFile, from: number, count: number): WantedExtent[] {
  const length = Math.max(0, Math.min(count, Math.ceil(entry.bytes / fileExtentBytes) - from));
  return Array.from({ length }, (_, index) => ({ path, entry, extent: from + index }));
}

/**
 * Returns the extents to read ahead. `isInSequence`: the node has the extent before `wanted`. The distance grows with the part of the file
 * that is read. Programs jump around in their libraries, so software gets few extents.
 */
export function listNextExtents(wanted: WantedExtent, isSoftware: boolean, isInSequence: boolean): WantedExtent[] {
  const { first, most } = aheadExtents;
  const ofData = isInSequence ? Math.min(most, Math.max(first, 8 * wanted.extent)) : first;
  return listExtents(wanted, wanted.extent + 1, isSoftware ? Number(isInSequence) * first : ofData);
}

const getExtension = (path: string): string | undefined => /[^/](\.[^./]+)$/.exec(path)?.[1];

/** Selects the small `neighbours` that have the type of a small file: a program that imports one module of a folder usually imports others. */
export function selectNeighbours({ path, entry }: KnownFile, neighbours: Iterable<KnownFile>): WantedExtent[] {
  const extension = getExtension(path);
  // The libraries of a folder belong to different programs.
  if (entry.bytes > fileExtentBytes || extension === undefined || /\.so(\.\d+)*$/.test(path)) return [];
  const isSimilar = (other: KnownFile): boolean =>
    other.entry.kind === 'file' && other.entry.bytes <= neighbourBytesMax && getExtension(other.path) === extension;
  return [...neighbours]
    .filter(isSimilar)
    .slice(0, fileMessagePaths)
    .map((other) => ({ ...other, extent: 0 }));
}
