import { createHash } from 'node:crypto';
import { constants, createReadStream, fstatSync, closeSync, rmSync } from 'node:fs';
import { copyFile, mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeExactly } from '@das/bundles';
import { toDescriptorPath, tryOr, contains, getParent, listAncestors, shortenPath } from '@das/kernel';
import { readSpareBytes } from '@das/platform/basics';
import { type WorkspaceManifest, type ManifestFolder, toWorkspaceId } from '@das/local-workspaces';
import { toKeptPath } from '@das/transfer-folders';
import { actOn, getCode, toFallbackReason } from './fallback.js';
import { FallbackError } from '@das/path-rules';
import { withWalker } from './walker.js';

/** A file that a part replaces. */
export interface Replacement {
  /** The digest and the size of the new content. */
  readonly digest: string;
  readonly bytes: number;
  /** The path of the copy of the old content, unless the job has written that content itself. */
  readonly copy: string | undefined;
}

/** Hashes and measures a content that arrives in pieces. */
export class ContentDigest {
  bytes = 0;
  readonly #hash = createHash('sha256');

  update(piece: Uint8Array): void {
    this.#hash.update(piece);
    this.bytes += piece.length;
  }

  finish(): string {
    return this.#hash.digest('hex');
  }
}

/**
 * Saves the files that a host replaces although the job does not name them (ADR 30). The copies lie among the private files of `das`, so no
 * host can choose their place, read them or change them.
 */
export class OldVersions {
  readonly #root: string;
  readonly #folder: string;
  /** The content that the job has last returned for each path. A new service lacks them, which only costs a copy. */
  readonly #returned = new Map<string, Replacement>();
  #isAnnounced = false;

  constructor(
    private readonly manifest: WorkspaceManifest,
    private readonly manifests: ManifestFolder,
    private readonly note: (message: string) => void,
  ) {
    this.#root = join(manifests.path, '..');
    this.#folder = join(
      this.#root,
      'replaced',
      encodeURIComponent(`job-${manifest.job ?? toWorkspaceId(manifest.key)}`),
    );
  }

  /**
   * Copies a file that has passed the path rules. Returns the path of the copy, which is on the disk then. Makes no copy if the file has
   * exactly the content that the job has returned, because a serial loop would overwrite that too. @throws FallbackError.
   */
  async save(path: string): Promise<string | undefined> {
    const target = toKeptPath(path, this.manifest.folder, this.#folder);
    const source = actOn(path, () => withWalker((walker) => walker.openFile(path, constants.O_RDONLY)));
    try {
      const returned = this.#returned.get(path);
      const { size } = fstatSync(source);
      // The size shows most changes, so only the copy reads such a file.
      if (returned?.bytes === size && returned.digest === (await readDigest(source))) return undefined;
      if (size > readSpareBytes(this.#root)) throw new FallbackError({ kind: 'submitterDisk', detail: 'ENOSPC' });
      await mkdir(encodeExactly(getParent(target)), { recursive: true, mode: 0o700 });
      const copy = await copyToFreeName(source, target);
      for (const one of listAncestors(copy)) if (contains(this.#root, one)) await flush(one);
      return copy;
    } catch (error) {
      throw new FallbackError({ ...toFallbackReason(error), path: this.#root });
    } finally {
      closeSync(source);
    }
  }

  /** Must be called with the files of a part when it ends. Their copies stay only if its changes are made. Never throws. */
  settle(replacements: ReadonlyMap<string, Replacement>, isRecorded: boolean): void {
    const copies = [...replacements.values()].flatMap(({ copy }) => copy ?? []);
    if (isRecorded) for (const [path, replacement] of replacements) this.#returned.set(path, replacement);
    if (!isRecorded) for (const copy of copies) tryOr(() => rmSync(encodeExactly(copy)), undefined);
    if (!isRecorded || copies.length === 0 || this.#isAnnounced) return;
    this.#isAnnounced = true;
    this.note(
      `items have replaced files of your project; the old versions are in ${shortenPath(this.#folder, this.manifests.home)}`,
    );
  }
}

async function readDigest(source: number): Promise<string> {
  const hash = new ContentDigest();
  for await (const chunk of createReadStream(toDescriptorPath(source))) hash.update(chunk as Buffer);
  return hash.finish();
}

/** A file can change between two parts that replace it. As with `cp --backup=numbered`, the later versions end with `.~1~`, `.~2~` and so on. */
async function copyToFreeName(source: number, target: string): Promise<string> {
  for (let number = 0; ; number += 1) {
    const copy = number === 0 ? target : `${target}.~${number}~`;
    try {
      await copyFile(
        toDescriptorPath(source),
        encodeExactly(copy),
        constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE,
      );
      return copy;
    } catch (error) {
      if (getCode(error) !== 'EEXIST') throw error;
    }
  }
}

async function flush(path: string): Promise<void> {
  const handle = await open(encodeExactly(path));
  await handle.sync().finally(() => handle.close());
}
