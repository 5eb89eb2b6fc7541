import { limits } from '@das/contracts';
import { comparePaths, findPathProblem, listFolders } from './paths.js';

export interface BundleFile {
  /** Path in the bundle, with `/` as separator. */
  readonly path: string;
  readonly executable: boolean;
  readonly bytes: number;
  /** SHA-256 of the contents, in hexadecimal. */
  readonly digest: string;
  /** Set if the contents are not in the encoded bundle, but in the object with this digest. */
  readonly isObject?: true;
}

/** Thrown if data is not a valid bundle. */
export class InvalidBundleError extends Error {
  constructor(
    message: string,
    readonly expected?: string,
  ) {
    super(message);
    this.name = 'InvalidBundleError';
  }
}

/** First line of every manifest. If the format changes, this line must change too, so that the digests differ. */
const format = 'das-bundle-1';
/** Size limit of a manifest (bytes): the maximum number of files, each with the longest path and four bytes per character. */
export const manifestBytesMax = 64 + limits.bundleFilesMax * (90 + 4 * limits.bundlePathChars);

/**
 * Creates the manifest. The manifest consists of the line {@link format}, and one line `x|- <digest> <bytes> <path>` for each file, sorted
 * by path. The digest of a bundle is the SHA3-256 of the manifest in UTF-8. So the digest does not depend on the archive format, times,
 * owners or compression. The digest of a file that is an object begins with `@`.
 * @throws InvalidBundleError
 */
export function formatManifest(files: readonly BundleFile[]): string {
  const sorted = [...files].sort((a, b) => comparePaths(a.path, b.path));
  checkFiles(sorted);
  return `${format}\n${sorted.map(formatLine).join('')}`;
}

const formatLine = ({ executable, isObject, digest, bytes, path }: BundleFile): string =>
  `${executable ? 'x' : '-'} ${isObject ? '@' : ''}${digest} ${bytes} ${path}\n`;

const line = /^([x-]) (@?)([0-9a-f]{64}) (0|[1-9]\d{0,10}) (.+)$/;

/** Reads a manifest. @throws InvalidBundleError if {@link formatManifest} cannot have written this text. */
export function parseManifest(text: string): BundleFile[] {
  const [first, ...lines] = text.split('\n');
  if (first !== format || lines.pop() !== '')
    throw new InvalidBundleError('the manifest has an unknown format', format);
  const files = lines.map((entry) => {
    const [, mode, mark, digest, bytes, path] = line.exec(entry) ?? [];
    if (digest === undefined || path === undefined) throw new InvalidBundleError('a line of the manifest is invalid');
    return {
      path,
      executable: mode === 'x',
      bytes: Number(bytes),
      digest,
      ...(mark === '@' && { isObject: true as const }),
    };
  });
  checkFiles(files);
  return files;
}

/** Checks that the files are sorted, have distinct paths and are within the limits. */
function checkFiles(files: readonly BundleFile[]): void {
  if (files.length === 0) throw new InvalidBundleError('it contains no files', 'at least the script');
  checkCount(files.length);
  for (const [index, { path }] of files.entries()) {
    const fault = findPathProblem(path);
    if (fault !== undefined) throw new InvalidBundleError(`${quotePath(path)}: ${fault}`);
    const before = files[index - 1]?.path;
    if (before === path) throw new InvalidBundleError(`${quotePath(path)} occurs twice`, 'each path once');
    if (before !== undefined && comparePaths(before, path) > 0)
      throw new InvalidBundleError('the manifest is not sorted');
  }
  const folders = listFolders(
    files.map(({ path }) => path),
    limits.bundleFilesMax,
  );
  if (folders.size > limits.bundleFilesMax)
    throw new InvalidBundleError(`more than ${limits.bundleFilesMax} folders`, 'fewer folders');
  const both = files.find(({ path }) => folders.has(path))?.path;
  if (both !== undefined) throw new InvalidBundleError(`${quotePath(both)} is both a file and a folder`);
  checkBytes(countBytes(listEmbedded(files)));
  checkObjectCount(files.filter(({ isObject }) => isObject).length);
}

/** @throws InvalidBundleError if the number of files exceeds `max`. */
export function checkCount(count: number, max: number = limits.bundleFilesMax): void {
  if (count > max) throw new InvalidBundleError(`more than ${max} files`, 'fewer files; exclude some in .dasignore');
}

/** @throws InvalidBundleError if the count exceeds `limits.bundleObjectsMax`. */
export function checkObjectCount(count: number): void {
  if (count <= limits.bundleObjectsMax) return;
  throw new InvalidBundleError(
    `${count} files must be sent one by one, but the limit is ${limits.bundleObjectsMax}`,
    'fewer files; combine them in a tar or zip file, or make them the items with --files',
  );
}

/** @throws InvalidBundleError if the size exceeds `limits.bundleBytesMax`. */
export function checkBytes(bytes: number): void {
  if (bytes <= limits.bundleBytesMax) return;
  const mib = limits.bundleBytesMax / (1024 * 1024);
  throw new InvalidBundleError(
    `its files have more than ${mib} MiB`,
    'a smaller archive; das run FOLDER sends files of any size',
  );
}

/** Returns the files whose contents are in the encoded bundle. */
export const listEmbedded = (files: readonly BundleFile[]): BundleFile[] => files.filter(({ isObject }) => !isObject);

/** Returns the total size of the files. */
export const countBytes = (files: readonly BundleFile[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Quotes and shortens a path for a message, because a path from outside can contain any characters. */
export const quotePath = (path: string): string => JSON.stringify(path.slice(0, 120));
