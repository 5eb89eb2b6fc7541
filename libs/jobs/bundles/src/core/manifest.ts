import { limits } from '@das/contracts';
import { addFolders, comparePaths, findPathProblem } from './paths.js';

export interface BundleFile {
  /** Path in the bundle, with `/` as separator. */
  readonly path: string;
  readonly executable: boolean;
  readonly bytes: number;
  /** SHA-256 of the contents, in hexadecimal. */
  readonly digest: string;
  /** Set if the contents are not in the encoded bundle, but in the object with this digest. */
  readonly isObject?: true;
  /** Set if the path is a folder, whose files are at the same paths in the layer. `digest` and `bytes` describe the object of the layer. */
  readonly isLayer?: true;
}

/** A layer is encoded like a bundle. It has no objects, and its size is not limited by the memory of the API, which never reads it. */
export type BundleKind = 'bundle' | 'layer';

/** The part of a bundle that is a separate object with the installed packages (ADR 9). */
export interface BundleLayer {
  /** The SHA-256 of that object. */
  readonly digest: string;
  /** The folders of the bundle that come from the layer. */
  readonly folders: readonly string[];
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
 * owners or compression. The digest of a file that is an object begins with `@`. A folder that comes from the layer has the mode `d`.
 * @throws InvalidBundleError
 */
export function formatManifest(files: readonly BundleFile[]): string {
  const writer = new ManifestWriter('bundle');
  for (const file of [...files].sort((a, b) => comparePaths(a.path, b.path))) writer.add(file);
  return writer.finish();
}

/** Writes a manifest file by file, so that the caller can pause in between. */
export class ManifestWriter {
  readonly #lines = [`${format}\n`];
  readonly #checker: FileListChecker;

  constructor(kind: BundleKind) {
    this.#checker = new FileListChecker(kind);
  }

  /** The files must be sorted by {@link comparePaths}. @throws InvalidBundleError. */
  add(file: BundleFile): void {
    this.#checker.add(file);
    this.#lines.push(formatLine(file));
  }

  /** @throws InvalidBundleError. */
  finish(): string {
    this.#checker.finish();
    return this.#lines.join('');
  }
}

const formatLine = ({ executable, isObject, isLayer, digest, bytes, path }: BundleFile): string =>
  `${isLayer ? 'd' : executable ? 'x' : '-'} ${isObject ? '@' : ''}${digest} ${bytes} ${path}\n`;

const line = /^([x-]|d(?= @)) (@?)([0-9a-f]{64}) (0|[1-9]\d{0,10}) (.+)$/;

/** Reads a manifest. @throws InvalidBundleError if {@link formatManifest} cannot have written this text. */
export function parseManifest(text: string, kind: BundleKind = 'bundle'): BundleFile[] {
  // Without a limit, a text of many line breaks would need an array so large that V8 aborts.
  const [first, ...lines] = text.split('\n', limits.bundleFilesMax + 3);
  checkCount(lines.length - 1);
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
      ...(mode === 'd' && { isLayer: true as const }),
    };
  });
  const checker = new FileListChecker(kind);
  for (const file of files) checker.add(file);
  checker.finish();
  return files;
}

/** Checks that files are sorted, have distinct paths and are within the limits. Its methods throw InvalidBundleError. */
class FileListChecker {
  readonly #files: BundleFile[] = [];
  readonly #paths = new Set<string>();
  readonly #folders = new Set<string>();

  constructor(private readonly kind: BundleKind) {}

  add(file: BundleFile): void {
    const { path } = file;
    const before = this.#files.at(-1)?.path;
    checkCount(this.#files.push(file));
    const fault = findPathProblem(path);
    if (fault !== undefined) throw new InvalidBundleError(`${quotePath(path)}: ${fault}`);
    if (before === path) throw new InvalidBundleError(`${quotePath(path)} occurs twice`, 'each path once');
    if (before !== undefined && comparePaths(before, path) > 0)
      throw new InvalidBundleError('the manifest is not sorted');
    this.#paths.add(path);
    // A file is sorted before the files that would lie in it.
    const both = addFolders(this.#folders, path).find((folder) => this.#paths.has(folder));
    if (both !== undefined) throw new InvalidBundleError(`${quotePath(both)} is both a file and a folder`);
    if (this.#folders.size > limits.bundleFilesMax)
      throw new InvalidBundleError(`more than ${limits.bundleFilesMax} folders`, 'fewer folders');
  }

  finish(): void {
    const files = this.#files;
    if (files.length === 0) throw new InvalidBundleError('it contains no files', 'at least the script');
    const objects = files.filter(({ isObject }) => isObject);
    if (this.kind === 'layer') return checkLayer(countBytes(files), objects.length);
    checkBytes(countBytes(listEmbedded(files)));
    checkObjectCount(objects.length);
    if (new Set(objects.filter(({ isLayer }) => isLayer).map(({ digest }) => digest)).size > 1)
      throw new InvalidBundleError('it has several layers', 'the same digest for all folders');
  }
}

function checkLayer(bytes: number, objects: number): void {
  if (objects > 0) throw new InvalidBundleError('a layer cannot refer to objects', 'a layer that contains its files');
  if (bytes > limits.objectBytesMax - manifestBytesMax)
    throw new InvalidBundleError('its packages are too large', 'less than 64 GiB of packages');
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

/** Returns the entries that are no folders of the layer. */
export const listRegularFiles = (files: readonly BundleFile[]): BundleFile[] => files.filter(({ isLayer }) => !isLayer);

/** Returns the layer that the files of a manifest name, if any. */
export function findLayer(files: readonly BundleFile[]): BundleLayer | undefined {
  const folders = files.filter(({ isLayer }) => isLayer);
  return folders[0] && { digest: folders[0].digest, folders: folders.map(({ path }) => path) };
}

/** Returns the total size of the files. */
export const countBytes = (files: readonly BundleFile[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** The usual size of a block in ext4, XFS and Btrfs (bytes). */
const blockBytes = 4_096;

/** Returns about the space that the unpacked files take. Each file and each folder counts as one block at least, even if it is empty. */
export function countDiskBytes(files: readonly BundleFile[]): number {
  const folders = new Set<string>();
  for (const { path } of files) addFolders(folders, path);
  const blocks = listRegularFiles(files).reduce((sum, { bytes }) => sum + (Math.ceil(bytes / blockBytes) || 1), 0);
  return (blocks + folders.size) * blockBytes;
}

/** Quotes and shortens a path for a message, because a path from outside can contain any characters. */
export const quotePath = (path: string): string => JSON.stringify(path.slice(0, 120));
