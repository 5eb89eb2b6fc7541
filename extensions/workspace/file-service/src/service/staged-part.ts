import { constants, unlinkSync } from 'node:fs';
import type { FileChange } from '@das/contracts/file-protocol';
import { tryOr, getParent } from '@das/kernel';
import { readSpareBytes } from '@das/platform/basics';
import { type UsedNames, listUsedNames } from '../core/groups.js';
import { type FindStaged, planReplay } from '../core/plan.js';
import type { Range, Step } from '@das/local-workspaces';
import type { Stage, StagingJournal } from './staging-journal.js';
import type { SealedChange } from './helper.js';
import type { HostResults } from './inputs/host-results.js';
import type { Inspector } from './inspector.js';
import { type OldVersions, type Replacement, ContentDigest } from './old-versions.js';
import { blockBytes, openDisk } from './real-disk.js';
import { actOn } from './fallback.js';
import { FallbackError, fallBack } from '@das/path-rules';
import type { SharedOutputs } from './shared-outputs.js';
import { StagedContent } from './staged-content.js';
import { type Walker, withWalker } from './walker.js';

/** Limits the memory for the logs of all attempts (bytes). It suffices for about 100,000 new files. */
const listBytesMax = 128 * 1024 * 1024;
/** The memory for one range of a file (bytes). */
const rangeBytes = 64;

/** The size of the staged changes of all attempts (bytes). */
export interface StagingLoad {
  listBytes: number;
  /** Space that changes have announced, but do not use yet. */
  awaitedBytes: number;
}

/** The state that the attempts of a service share. */
export interface StagingContext {
  readonly inspector: Inspector;
  readonly journal: StagingJournal;
  readonly load: StagingLoad;
  readonly oldVersions: OldVersions;
  readonly outputs: SharedOutputs;
  /** Omitted if no host gets copies of files. */
  readonly results?: HostResults | undefined;
}

interface StagedFile {
  readonly path: string;
  readonly ranges: Range[];
  receivedBytes: number;
}

/** A change of an existing file also needs space in that file, and a write needs space for the old bytes. */
function measureSpace(change: FileChange): number {
  if (!('dataBytes' in change)) return blockBytes;
  if (change.kind === 'create') return change.dataBytes;
  return 3 * blockBytes + change.dataBytes * (change.kind === 'write' && change.keptBytes > 0 ? 3 : 2);
}

function checkSpace({ path }: FileChange, bytes: number, locate: () => string): void {
  if (bytes > actOn(path, () => readSpareBytes(locate())))
    throw new FallbackError({ kind: 'submitterDisk', path, detail: 'ENOSPC' });
}

/** The log of one attempt and its staged files, before they are visible. All methods except {@link discard} throw FallbackError. */
export class StagedPart {
  readonly stage: Stage;
  readonly #content = new StagedContent();
  readonly #log: FileChange[] = [];
  readonly #files = new Map<number, StagedFile>();
  readonly #load: StagingLoad = { listBytes: 0, awaitedBytes: 0 };
  /** The result of the first check. The log is complete then. */
  #steps: Step[] | undefined;
  #claimed: readonly string[] = [];
  /** The changes that the replay omits, because a later content stays. */
  #yielded: readonly number[] = [];
  /** The received bytes of each file whose old version must be saved. */
  readonly #contents = new Map<string, ContentDigest>();
  readonly #replacements = new Map<string, Replacement>();

  constructor(private readonly context: StagingContext) {
    this.stage = context.journal.createStage();
  }

  /** The files for which {@link seal} has made sure that an old version is saved. No process may have them open. */
  get savedPaths(): string[] {
    return [...this.#replacements.keys()];
  }

  add(change: FileChange): void {
    if (this.#steps !== undefined) throw fallBack('returns a change after its content', change.path);
    this.#count('listBytes', 256 + 2 * JSON.stringify(change).length);
    this.#log.push(change);
    if (change.kind === 'expect' && change.keepsOld && change.seen)
      this.#contents.set(change.path, new ContentDigest());
  }

  /** Adds the next piece to the content of a change. */
  write(index: number, offset: number, piece: Uint8Array): void {
    this.#steps ??= this.#check();
    const change = this.#log[index];
    const file = this.#files.get(index);
    if (file === undefined || change === undefined || !('dataBytes' in change))
      throw fallBack('returns content without a file');
    const [start, size] = file.ranges.at(-1) ?? [0, 0];
    const isTooLong =
      file.receivedBytes + piece.length > change.dataBytes ||
      ('bytes' in change && offset + piece.length > change.bytes);
    if (isTooLong || offset < start + size) throw fallBack('returns more content than it has announced', change.path);
    // A piece can use more space than it has bytes.
    checkSpace(change, this.context.load.awaitedBytes, () => this.#content.select(file.path));
    actOn(change.path, () => this.#content.write(piece, change.kind === 'create' ? offset : file.receivedBytes));
    if (size > 0 && offset === start + size) file.ranges.splice(-1, 1, [start, size + piece.length]);
    else if (piece.length > 0) {
      this.#count('listBytes', rangeBytes);
      file.ranges.push([offset, piece.length]);
    }
    this.#contents.get(change.path)?.update(piece);
    file.receivedBytes += piece.length;
    this.#count('awaitedBytes', -piece.length);
  }

  /** Completes the content, and returns what the commit needs. Also throws file system errors. */
  async seal(): Promise<{ readonly changes: SealedChange[]; readonly names: UsedNames }> {
    const steps = (this.#steps ??= this.#check());
    const origins = new Map(steps.flatMap((step) => (step.kind === 'write' ? [[step.path, step.origin]] : [])));
    const changes = [...this.#files].map(([index, { path: staged, ranges, receivedBytes }]): SealedChange => {
      const change = this.#log[index]!;
      if ('dataBytes' in change && receivedBytes < change.dataBytes)
        throw fallBack('returns an incomplete file', change.path);
      const origin = change.kind === 'link' ? this.#files.get(change.file)?.path : origins.get(change.path);
      return { ...change, staged, ranges, origin: origin ?? change.path };
    });
    await this.#content.finish();
    await this.#saveOldVersions(new Set(changes.map(({ path }) => path)));
    return { changes, names: listUsedNames(this.#log) };
  }

  /** Returns the steps for the disk as it is now. Their new names stay in the work, unless they are free at {@link discard}. */
  checkAndClaim(): Step[] {
    // The helper has reserved the space.
    this.#count('awaitedBytes', -this.#load.awaitedBytes);
    const steps = this.#check();
    this.#claimed = steps.flatMap((step) => (step.kind === 'rename' ? [step.from, step.path] : step.path));
    this.context.inspector.claim(this.#claimed);
    this.context.results?.expect(this, steps);
    this.#yielded = this.context.outputs.record(this.#log, steps);
    return steps;
  }

  /** Releases the resources of the part. `isRecorded`: the staged files now belong to its replay. */
  discard(isRecorded = false): void {
    this.#count('awaitedBytes', -this.#load.awaitedBytes);
    this.#count('listBytes', -this.#load.listBytes);
    this.#content.close();
    this.context.oldVersions.settle(this.#replacements, isRecorded);
    this.context.results?.settle(this, isRecorded);
    // An error must not hide that the changes were made.
    tryOr(() => this.context.inspector.release(this.#claimed), undefined);
    const unused = isRecorded ? this.#yielded.map((index) => this.#files.get(index)!) : this.#files.values();
    withWalker((walker) => {
      // A file may not exist yet. After another error, the journal leads to it later.
      for (const { path } of unused) tryOr(() => unlinkSync(walker.locate(path)), undefined);
    });
    if (!isRecorded) tryOr(() => this.stage.cancel(), undefined);
  }

  /** The check under the lock compares the versions again, so each copy has the content that the replay replaces. */
  async #saveOldVersions(written: ReadonlySet<string>): Promise<void> {
    for (const [path, content] of this.#contents) {
      if (!written.has(path)) continue;
      const copy = await this.context.oldVersions.save(path);
      this.#replacements.set(path, { copy, digest: content.finish(), bytes: content.bytes });
    }
  }

  /** Compares the log with the disk, and returns the steps of its replay. The first call creates the staged files. */
  #check(): Step[] {
    const places = new Map<number, string>();
    const staged = new Set([...this.#files.values()].map(({ path }) => path));
    return withWalker((walker) => {
      const findStaged: FindStaged = (index, folder) => {
        if (!this.#files.has(index)) places.set(index, this.stage.toPath(folder, index));
        return this.#files.get(index) ?? { path: places.get(index)!, ranges: [] };
      };
      const { inspector, outputs } = this.context;
      const steps = planReplay(this.#log, openDisk(inspector, walker, staged), findStaged, outputs.returned);
      for (const [index, path] of places) this.#createFile(walker, index, path);
      this.#checkSpaceOfRanges(walker);
      return steps;
    });
  }

  /** The staged file of a write has no gaps. In the real file, each range can need another block at both ends. */
  #checkSpaceOfRanges(walker: Walker): void {
    let bytes = 0;
    for (const [index, { path, ranges }] of this.#files) {
      const change = this.#log[index]!;
      if (change.kind === 'write')
        checkSpace(change, (bytes += 2 * blockBytes * ranges.length), () => walker.enter(getParent(path)));
    }
  }

  #createFile(walker: Walker, index: number, path: string): void {
    const change = this.#log[index]!;
    actOn(change.path, () => {
      checkSpace(change, measureSpace(change) + this.context.load.awaitedBytes, () => walker.enter(getParent(path)));
      this.#count('awaitedBytes', measureSpace(change));
      this.context.journal.addFolder(getParent(path));
      this.#files.set(index, { path, ranges: [], receivedBytes: 0 });
      if ('dataBytes' in change) this.#content.select(path, constants.O_CREAT | constants.O_EXCL);
    });
  }

  #count(kind: keyof StagingLoad, bytes: number): void {
    const { load } = this.context;
    if (kind === 'listBytes' && bytes > 0 && load.listBytes > listBytesMax)
      throw fallBack('changes too many files at once');
    load[kind] += bytes;
    this.#load[kind] += bytes;
  }
}
