import { type FileEntry, fileBlockBytes, fileMessageBytes, fileMessagePaths } from '@das/contracts';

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
const neighbourBytesMax = 64 * 1024;

/** Returns the size of a block (bytes). It is 0 beyond the end of the file. */
export const measureBlock = ({ entry, block }: WantedBlock): number =>
  Math.max(0, Math.min(fileBlockBytes, entry.bytes - block * fileBlockBytes));

/** Returns whether a path has the name of a shared library, such as `libm.so.6`. */
export const isSharedLibrary = (path: string): boolean => /\.so(\.\d+)*$/.test(path);

const getExtension = (path: string): string | undefined => /[^/](\.[^./]+)$/.exec(path)?.[1];

/**
 * Returns the blocks of one request, beginning with `wanted`. A file that is read in sequence gets its next blocks. A small file gets the
 * small `neighbours` of its type: a program that imports one module of a folder usually imports others.
 */
export function planPack(
  wanted: WantedBlock,
  neighbours: Iterable<KnownFile>,
  isCached: (block: WantedBlock) => boolean,
): WantedBlock[] {
  const pack = [wanted];
  let bytes = measureBlock(wanted);
  for (const next of listCandidates(wanted, neighbours, isCached)) {
    if (measureBlock(next) === 0 || isCached(next)) continue;
    bytes += measureBlock(next);
    if (bytes > fileMessageBytes || pack.length === fileMessagePaths) break;
    pack.push(next);
  }
  return pack;
}

function* listCandidates(
  wanted: WantedBlock,
  neighbours: Iterable<KnownFile>,
  isCached: (block: WantedBlock) => boolean,
): Generator<WantedBlock> {
  const { path, entry, block } = wanted;
  if (block > 0 && isCached({ ...wanted, block: block - 1 }))
    for (let ahead = 1; ahead < fileMessageBytes / fileBlockBytes; ahead += 1)
      yield { ...wanted, block: block + ahead };
  const extension = getExtension(path);
  // The libraries of a folder belong to different programs.
  if (entry.bytes > fileBlockBytes || extension === undefined || isSharedLibrary(path)) return;
  for (const other of neighbours) {
    const isSmall = other.entry.kind === 'file' && other.entry.bytes <= neighbourBytesMax;
    if (isSmall && other.path !== path && getExtension(other.path) === extension) yield { ...other, block: 0 };
  }
}
