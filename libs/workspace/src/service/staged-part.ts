import { constants, unlinkSync, writeSync } from 'node:fs';
import type { FileChange } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { readSpareBytes } from '@das/platform/basics';
import { getParent } from '../core/path-names.js';
import { planReplay } from '../core/replay/plan.js';
import type { Range, Step } from '../core/replay/steps.js';
import type { Stage, StagingJournal } from '../proofs/staging-journal.js';
import type { Helper, SealedChange } from './helper.js';
import type { Inspector } from './inspector.js';
import { blockBytes, openDisk } from './real-disk.js';
import { RefusalError, actOn } from './refusal.js';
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
}

interface StagedFile {
  readonly path: string;
  readonly ranges: Range[];
  receivedBytes: number;
}

const refuse = (detail: string, path?: string): RefusalError => new RefusalError({ kind: 'unsupported', path, detail });

/** A change of an existing file also needs space in that file, and a write needs space for the old bytes. */
function measureSpace(change: FileChange): number {
  if (!('dataBytes' in change)) return blockBytes;
  if (change.kind === 'create') return change.dataBytes;
  return 3 * blockBytes + change.dataBytes * (change.kind === 'write' && change.keptBytes > 0 ? 3 : 2);
}

function checkSpace(walker: Walker, { path }: FileChange, staged: string, bytes: number): void {
  if (bytes > actOn(path, () => readSpareBytes(walker.enter(getParent(staged)))))
    throw new RefusalError({ kind: 'submitterDisk', path, detail: 'ENOSPC' });
}

/** The log of one attempt and its staged files, before they are visible. All methods except {@link discard} throw RefusalError. */
export class StagedPart {
  stage: Stage;
  readonly #log: FileChange[] = [];
  readonly #files = new Map<number, StagedFile>();
  readonly #load: StagingLoad = { listBytes: 0, awaitedBytes: 0 };
  /** The result of the first check. The log is complete then. */
  #steps: Step[] | undefined;

  constructor(private readonly context: StagingContext) {
    this.stage = context.journal.createStage();
  }

  add(change: FileChange): void {
    if (this.#steps !== undefined) throw refuse('returns a change after its content', change.path);
    this.#count('listBytes', 256 + 2 * JSON.stringify(change).length);
    this.#log.push(change);
  }

  /** Adds the next piece to the content of a change. */
  write(walker: Walker, index: number, offset: number, piece: Uint8Array): void {
    this.#steps ??= this.check();
    const [change, file] = [this.#log[index], this.#files.get(index)];
    if (file === undefined || change === undefined || !('dataBytes' in change))
      throw refuse('returns content without a file');
    const [start, size] = file.ranges.at(-1) ?? [0, 0];
    const isTooLong =
      file.receivedBytes + piece.length > change.dataBytes ||
      ('bytes' in change && offset + piece.length > change.bytes);
    if (isTooLong || offset < start + size) throw refuse('returns more content than it has announced', change.path);
    // A piece can use more space than it has bytes.
    checkSpace(walker, change, file.path, this.context.load.awaitedBytes);
    const position = change.kind === 'create' ? offset : file.receivedBytes;
    actOn(change.path, () =>
      walker.open(file.path, constants.O_WRONLY, (descriptor) => {
        for (let done = 0; done < piece.length;) done += writeSync(descriptor, piece, done, undefined, position + done);
      }),
    );
    if (size > 0 && offset === start + size) file.ranges.splice(-1, 1, [start, size + piece.length]);
    else if (piece.length > 0) {
      this.#count('listBytes', rangeBytes);
      file.ranges.push([offset, piece.length]);
    }
    file.receivedBytes += piece.length;
    this.#count('awaitedBytes', -piece.length);
  }

  /** Tries all that can fail without a change of the real files, and makes the staged files durable. */
  async seal(helper: Helper): Promise<void> {
    const steps = (this.#steps ??= this.check());
    const origins = new Map(steps.flatMap((step) => (step.kind === 'write' ? [[step.path, step.origin]] : [])));
    const changes = [...this.#files].map(([index, { path: staged, ranges, receivedBytes }]): SealedChange => {
      const change = this.#log[index]!;
      if ('dataBytes' in change && receivedBytes < change.dataBytes)
        throw refuse('returns an incomplete file', change.path);
      const origin = change.kind === 'link' ? this.#files.get(change.file)?.path : origins.get(change.path);
      return { ...change, staged, ranges, origin };
    });
    if (changes.length > 0) await helper.ask('seal', { changes });
    this.#count('awaitedBytes', -this.#load.awaitedBytes);
  }

  /** Compares the log with the disk as it is now, and returns the steps of its replay. The first call creates the staged files. */
  check(): Step[] {
    const places = new Map<number, string>();
    const staged = new Set([...this.#files.values()].map(({ path }) => path));
    return withWalker((walker) => {
      const steps = planReplay(this.#log, openDisk(this.context.inspector, walker, staged), (index, folder) => {
        if (!this.#files.has(index)) places.set(index, this.stage.toPath(folder, index));
        return this.#files.get(index) ?? { path: places.get(index)!, ranges: [] };
      });
      for (const [index, path] of places) this.#createFile(walker, index, path);
      this.#checkSpaceOfRanges(walker);
      return steps;
    });
  }

  /** Runs `replay`, and keeps the new names of its steps in the work. */
  claimDuring<T>(steps: readonly Step[], replay: () => Promise<T>): Promise<T> {
    const paths = steps.flatMap((step) => (step.kind === 'rename' ? [step.from, step.path] : step.path));
    return this.context.inspector.claimDuring(paths, replay);
  }

  /** Forgets the log. `isRecorded`: the staged files now belong to its replay. */
  discard(isRecorded = false): void {
    this.#count('awaitedBytes', -this.#load.awaitedBytes);
    this.#count('listBytes', -this.#load.listBytes);
    withWalker((walker) => {
      // A file may not exist yet. After another error, the journal leads to it later.
      for (const { path } of isRecorded ? [] : this.#files.values())
        tryOr(() => unlinkSync(walker.locate(path)), undefined);
    });
    if (!isRecorded) tryOr(() => this.stage.cancel(), undefined);
    this.stage = this.context.journal.createStage();
    this.#files.clear();
    this.#log.length = 0;
    this.#steps = undefined;
  }

  /** The staged file of a write has no gaps. In the real file, each range can need another block at both ends. */
  #checkSpaceOfRanges(walker: Walker): void {
    let bytes = 0;
    for (const [index, { path, ranges }] of this.#files) {
      const change = this.#log[index]!;
      if (change.kind === 'write') checkSpace(walker, change, path, (bytes += 2 * blockBytes * ranges.length));
    }
  }

  #createFile(walker: Walker, index: number, path: string): void {
    const change = this.#log[index]!;
    actOn(change.path, () => {
      checkSpace(walker, change, path, measureSpace(change) + this.context.load.awaitedBytes);
      this.#count('awaitedBytes', measureSpace(change));
      this.context.journal.addFolder(getParent(path));
      this.#files.set(index, { path, ranges: [], receivedBytes: 0 });
      if ('dataBytes' in change)
        walker.open(path, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL, () => undefined);
    });
  }

  #count(kind: keyof StagingLoad, bytes: number): void {
    const { load } = this.context;
    if (kind === 'listBytes' && bytes > 0 && load.listBytes > listBytesMax)
      throw refuse('changes too many files at once');
    load[kind] += bytes;
    this.#load[kind] += bytes;
  }
}
