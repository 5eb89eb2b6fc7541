import { limits } from '@das/contracts';
import { isInPackages } from './choose-layer.js';
import { type BundleFile, InvalidBundleError, checkObjectCount, quotePath } from './manifest.js';
import { comparePaths } from './paths.js';
import { requirementsFile } from './requirements.js';

type SizedFile = Pick<BundleFile, 'path' | 'bytes'>;

/** Larger files are objects (bytes). A change of the script then does not send them again. */
const packedFileBytesMax = 1024 * 1024;

/**
 * Returns the paths of the files that become objects: the large files, and the largest of the others if the encoded bundle is full.
 * Source files are embedded first and in any size, because a node parses them without the objects.
 * @throws InvalidBundleError if a file is too large for an object, or if there are too many objects.
 */
export function chooseObjects(files: readonly SizedFile[], isScript: (path: string) => boolean): ReadonlySet<string> {
  const isSource = (path: string): boolean => path === requirementsFile || (isScript(path) && !isInPackages(path));
  const sorted = files
    .map(({ path, bytes }) => ({ path, bytes, isData: !isSource(path) }))
    .sort((a, b) => Number(a.isData) - Number(b.isData) || a.bytes - b.bytes || comparePaths(a.path, b.path));
  const objects = new Set<string>();
  let free: number = limits.bundleBytesMax;
  for (const { path, bytes, isData } of sorted) {
    if (bytes > limits.objectBytesMax)
      throw new InvalidBundleError(`${quotePath(path)} is larger than 64 GiB`, 'files of at most 64 GiB');
    if (bytes > free || (isData && bytes > packedFileBytesMax)) objects.add(path);
    else free -= bytes;
  }
  checkObjectCount(objects.size);
  return objects;
}
