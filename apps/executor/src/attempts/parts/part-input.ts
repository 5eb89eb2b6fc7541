import type { Assignment, JobSpec } from '@das/contracts';
import type { PartItems, WorkerHooks } from '@das/environments';
import type { AttemptPhase } from '@das/executor-core';
import type { ObjectClient } from '@das/objects';
import { createAttemptTraceparent } from '@das/platform';
import type { StoreClient } from '@das/store-client';
import type { Pages, PooledWorker, Work } from '@das/workers';
import type { FilePages } from '../../files/file-pages.js';
import type { InputFiles } from '../../files/input-files.js';
import { ItemPages, createObjectPages } from './store-pages.js';
import { toWork } from './work.js';

interface InputSources {
  readonly store: StoreClient;
  readonly objects: ObjectClient;
  readonly inputFiles: InputFiles;
}

/** Reads the input of one attempt from the store: the items of a `map` part with their files, or the output of the step before it. */
export class PartInput implements PartItems {
  readonly #reads = new AbortController();
  /** Undefined if the store has no items for the part, as for a range. */
  readonly #pages: ItemPages | undefined;
  /** Undefined if the items of the job are not files. */
  files: FilePages | undefined;
  readonly hasFiles: boolean;

  constructor(
    private readonly sources: InputSources,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
  ) {
    const { input } = spec;
    const isFetched = assignment.kind === 'map' && input.kind !== 'range';
    this.#pages = isFetched ? new ItemPages(sources.store, assignment, this.signal) : undefined;
    this.hasFiles = input.kind === 'blocks' && input.files === true;
  }

  /** Aborted by {@link close}, when the worker no longer waits for replies. */
  get signal(): AbortSignal {
    return this.#reads.signal;
  }

  get firstPage(): PartItems['firstPage'] {
    return this.#pages?.first;
  }

  /** Fetches the first items and their files in advance. */
  prepare(): void {
    this.#pages?.fetchFirst();
    if (this.hasFiles) this.firstPage?.then((page) => this.sources.inputFiles.fetch(page)).catch(() => undefined);
  }

  async waitForFirstPage(): Promise<void> {
    await this.#pages?.waitForFirst();
  }

  /** Returns the next page, or undefined if the items are a range. */
  readPage(): ReturnType<Pages> | undefined {
    return this.#pages?.next();
  }

  async *readTexts(): AsyncGenerator<string, void> {
    const { from, to } = this.assignment;
    if (this.#pages === undefined) for (let item = from; item < to; item++) yield this.findText(item) ?? '';
    else
      for await (const { raw, count } of this.#pages.preview()) yield* new TextDecoder().decode(raw).split('\n', count);
  }

  readonly findText = (item: number): string | undefined => {
    const { input } = this.spec;
    if (input.kind === 'range') return String(input.from + item);
    return this.hasFiles ? this.files?.findName(item) : this.#pages?.findText(item);
  };

  /** Returns the part in the form that a worker takes. `enter` learns when the worker waits for its first items, and when it has them. */
  async openWork(
    worker: PooledWorker,
    hooks: WorkerHooks | undefined,
    mayHaveEffects: boolean,
    enter: (phase: AttemptPhase) => void,
  ): Promise<Work> {
    const { spec, assignment, signal } = this;
    const { store, objects } = this.sources;
    const stdin = spec.command?.stdin;
    const pages = await this.#openPages(worker, hooks);
    return toWork(spec, assignment, {
      journal: await hooks?.handOver?.(worker),
      mayHaveEffects,
      endsAfterItem: hooks?.mustEndAfterItem?.(worker),
      store,
      signal,
      pages: watchFirstPage(pages, (isRead) => enter(isRead ? 'run' : 'fetch')),
      traceparent: createAttemptTraceparent(spec.traceparent, assignment),
      stdin: stdin === undefined ? undefined : createObjectPages(objects.read(stdin)),
    });
  }

  /** Cancels the reads, and the requests of the script that still wait. */
  close(): void {
    // Without a reason, each part would create an exception with a stack trace.
    this.#reads.abort(null);
  }

  async #openPages(worker: PooledWorker, hooks: WorkerHooks | undefined): Promise<Pages | undefined> {
    if (this.#pages === undefined) return undefined;
    const pages = hooks?.watchItems?.(this.#pages.next) ?? this.#pages.next;
    if (!this.hasFiles) return pages;
    this.files = await this.sources.inputFiles.createPages(worker, pages, this.assignment.from);
    return this.files.read;
  }
}

/**
 * Returns `pages`, but reports when the first page is read: calls `onFirst(false)` before the read, and `onFirst(true)` after it. The
 * worker has nothing to do during this read. It requests later pages in advance.
 */
function watchFirstPage(pages: Pages | undefined, onFirst: (isRead: boolean) => void): Pages | undefined {
  if (pages === undefined) return undefined;
  let isFirst = true;
  return async () => {
    if (!isFirst) return pages();
    isFirst = false;
    onFirst(false);
    return pages().finally(() => onFirst(true));
  };
}
