import { type PathFacts, fileExtentBytes, fileMessageBytes } from '@das/contracts/file-protocol';
import { type WantedExtent, listExtents } from '../../core/batches.js';
import type { RemoteJob } from '../remote-job.js';
import type { PrefetchedReplies } from './prefetched-replies.js';
import type { Access, Prefetcher, PrefetchPaths, Read } from './prefetcher.js';

/** A part fetches up to this number of extents of its inputs in advance. */
const extentsMax = (64 * 1024 * 1024) / fileExtentBytes;
/** Items can be any texts. Asking for thousands of them would cost the submitter more than it saves, unless they name files. */
const pathsMax = { unknown: 16, files: 2_048 };

type InputJob = Pick<RemoteJob, 'profile' | 'inputs' | 'extents' | 'batcher'>;

/** Fetches the files that the items of a part name, once an item of the same program has read its file. */
export class InputPrefetcher implements Prefetcher {
  #items: ReadonlySet<string> = new Set();
  #hasFetched = false;

  constructor(
    private readonly job: InputJob,
    private readonly answers: Pick<PrefetchedReplies, 'peekFacts'>,
    private readonly isWanted: () => boolean,
  ) {}

  predict(items: readonly string[]): Partial<PrefetchPaths> {
    const { profile, inputs } = this.job;
    this.#items = new Set(items);
    const paths = profile.namesFiles || items.length <= pathsMax.unknown ? items.slice(0, pathsMax.files) : [];
    return { paths, inputs: profile.readsItems ? paths.filter((path) => !inputs.has(path)) : [] };
  }

  observe(access: Access): void {
    const { profile } = this.job;
    if (access.kind === 'stat' && isWork(access.facts) && this.#items.has(access.path)) profile.namesFiles = true;
    const readsItem = access.kind === 'read' && this.#readsWholeItem(access);
    profile.readsItems ||= readsItem;
    if (readsItem || (access.kind === 'start' && profile.readsItems)) void this.#fetch();
  }

  /** A program that reads only the head of a large file must not cause all of it to travel. */
  #readsWholeItem({ wanted: { path, entry, extent }, isInSequence }: Read): boolean {
    return this.#items.has(path) && (entry.bytes <= fileMessageBytes || (isInSequence && extent >= 3));
  }

  async #fetch(): Promise<void> {
    if (this.#hasFetched) return;
    this.#hasFetched = true;
    await queueInputs(this.job, [...this.#items], (path) => this.answers.peekFacts(path), this.isWanted);
  }
}

/** Returns whether an answer holds for one part, and tells an item something. */
export const isWork = ({ zone }: PathFacts): boolean => ['work', 'readable', 'state', 'private'].includes(zone);

/** Fetches the files that the items of a waiting part name, if earlier items have read theirs. */
export function prefetchInputs(job: InputJob, items: readonly string[], signal: AbortSignal): void {
  if (!job.profile.readsItems) return;
  const ask = (path: string) => job.batcher.ask(path).catch(() => undefined);
  void queueInputs(job, items.slice(0, extentsMax), ask, () => !signal.aborted);
}

async function queueInputs(
  job: InputJob,
  paths: readonly string[],
  findFacts: (path: string) => Promise<PathFacts | undefined>,
  isWanted: () => boolean,
): Promise<void> {
  const extents: WantedExtent[] = [];
  for (const [at, facts] of (await Promise.all(paths.map(findFacts))).entries())
    if ((facts?.zone === 'work' || facts?.zone === 'readable') && facts.entry?.kind === 'file')
      extents.push(...listExtents({ path: paths[at]!, entry: facts.entry }, 0, extentsMax - extents.length));
  for (const { path } of extents) job.inputs.set(path, true);
  job.extents.prefetch(extents, { isSoftware: false, isWanted });
}
