import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { FallbackReason } from '@das/contracts';
import { type TransferInput, transferInputsMax } from '@das/contracts/file-protocol';
import { formatBytes, listAncestors, tryRepeatedly } from '@das/kernel';
import { readSpareBytes } from '@das/platform/basics';
import { FallbackError, fallBack } from '@das/path-rules';
import { type WantedExtent, listExtents } from '../../core/batches.js';
import { type PartItems, listBatches, omitContent } from '../part-items.js';
import type { RemoteJob } from '../remote-job.js';
import type { AttemptFileSession } from '../attempt-file-session.js';
import type { TransferFolder } from './transfer-folder.js';

/** Local items can change a named folder while it travels. It is listed again this many times. */
const triesMax = 4;
/** Between one and two times this number of extents are requested ahead. */
const aheadExtents = 128;

/** Brings the inputs of one part into a transfer folder. They pass the cache of the node, so a file travels once for each job. */
export class InputFetch {
  #extents: readonly WantedExtent[] = [];
  #fetched = 0;

  constructor(
    private readonly job: RemoteJob,
    private readonly session: AttemptFileSession,
    private readonly folder: TransferFolder,
  ) {}

  /** @throws FallbackError; the failure of the session; file system errors. */
  async fill(items: PartItems): Promise<void> {
    const fillOnce = async (): Promise<void> => {
      const [named, project] = await Promise.all([this.#list(items), this.#listProject()]);
      await this.#place(addProject(named, project));
    };
    const isRetryable = (error: unknown) => error instanceof FallbackError && error.fallback.kind === 'changed';
    await tryRepeatedly(fillOnce, { triesMax, isRetryable });
  }

  async #list({ from, texts, areFiles }: PartItems): Promise<Map<string, TransferInput>> {
    const inputs = new Map<string, TransferInput>();
    for (const { start, items } of listBatches(areFiles ? texts.map(omitContent) : texts)) {
      for (let after: string | undefined, hasMore = true; hasMore;) {
        const request = { ask: 'inputs', from: from + start, items, areFiles, after } as const;
        const reply = await this.session.ask(request, 'inputs', 'refused');
        if (reply.answer === 'refused') throw new FallbackError(reply.refusal);
        for (const input of reply.inputs) this.#add(inputs, input, after);
        after = reply.inputs.at(-1)?.path;
        hasMore = reply.hasMore && after !== undefined;
      }
    }
    return inputs;
  }

  async #listProject(): Promise<TransferInput[]> {
    return this.job.settings?.transfer?.sendsProject === true ? this.session.guard(this.job.project.read()) : [];
  }

  /** An entry below a link could lie anywhere on this machine. */
  #add(inputs: Map<string, TransferInput>, input: TransferInput, after = '/'): void {
    const { path, entry } = input;
    const known = inputs.get(path) ?? input;
    if (path <= after) throw this.session.rejectReply();
    const hasFolder = dirname(path) === '/' || inputs.get(dirname(path))?.entry.kind === 'folder';
    if (!hasFolder || known.entry.kind !== entry.kind) throw new FallbackError({ kind: 'changed', path });
    if (inputs.set(path, known.mayChange ? known : input).size > transferInputsMax)
      throw new FallbackError({ kind: 'oversized', path: dirname(path), detail: `over ${transferInputsMax} files` });
  }

  async #place(inputs: readonly TransferInput[]): Promise<void> {
    const missing = await this.folder.prune(inputs);
    const files = missing.filter(({ entry }) => entry.kind === 'file');
    await this.#makeRoom(files);
    this.#extents = files.flatMap((file) => listExtents(file, 0, Infinity));
    this.#fetched = 0;
    for (const input of missing) await this.folder.place(input, this.#read(input));
    await this.folder.seal(inputs);
  }

  /** The cache gets half of the space that the copies leave, and the outputs get the rest. */
  async #makeRoom(files: readonly TransferInput[]): Promise<void> {
    const { cache } = this.job;
    const leftBytes = readSpareBytes(this.folder.root) + cache.bytes - sumBytes(files);
    const cachedBytes = Math.min(sumBytes(files), cache.bytesMax);
    if (leftBytes + sumBytes(files) <= 0) throw new FallbackError({ kind: 'nodeDisk' });
    if (leftBytes < cachedBytes) throw new FallbackError(describeExcess(files));
    await cache.shrink((leftBytes - cachedBytes) / 2);
  }

  async *#read(file: TransferInput): AsyncGenerator<Uint8Array> {
    const { job, session } = this;
    for (const extent of listExtents(file, 0, Infinity)) {
      if (this.#fetched % aheadExtents === 0) {
        const next = this.#extents.slice(this.#fetched, this.#fetched + 2 * aheadExtents);
        job.extents.prefetch(next, { isSoftware: false, isWanted: () => session.isOpen });
        job.extents.sendQueued();
      }
      this.#fetched += 1;
      // Another part can make the cache give up an extent before it is read.
      yield await readFile(await this.#fetch(extent)).catch(async () => readFile(await this.#fetch(extent)));
    }
  }

  async #fetch(extent: WantedExtent): Promise<string> {
    const { path } = extent;
    const answer = await this.session.guard(this.job.extents.fetch(extent, false));
    if ('file' in answer) return answer.file;
    if ('refusal' in answer) throw new FallbackError(answer.refusal);
    if (answer.error === 'ENOENT') throw new FallbackError({ kind: 'changed', path });
    throw fallBack('names a file that you cannot read', path);
  }
}

/**
 * Returns the named inputs, and the other entries of the project, each folder before its content. The two lists are from different moments,
 * so a folder in one can be a link in the other. An entry below a link could lie anywhere on this machine.
 */
function addProject(inputs: Map<string, TransferInput>, project: readonly TransferInput[]): TransferInput[] {
  for (const input of project.toSorted((one, other) => (one.path < other.path ? -1 : 1)))
    if (!inputs.has(input.path) && inputs.get(dirname(input.path))?.entry.kind === 'folder')
      inputs.set(input.path, input);
  return [...inputs.values()];
}

const sumBytes = (files: readonly TransferInput[]): number => files.reduce((sum, { entry }) => sum + entry.bytes, 0);

/** Names the innermost path that has most of the bytes. */
function describeExcess(files: readonly TransferInput[]): FallbackReason {
  const largest = files.reduce((one, other) => (other.entry.bytes > one.entry.bytes ? other : one));
  const measure = (place: string): number => sumBytes(files.filter(({ path }) => listAncestors(path).includes(place)));
  const path = listAncestors(largest.path).find((place) => measure(place) > 0.75 * sumBytes(files)) ?? '/';
  return { kind: 'oversized', path, detail: formatBytes(measure(path)) };
}
