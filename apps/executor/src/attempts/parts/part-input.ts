import type { Assignment, JobSpec } from '@das/contracts';
import type { Pages, PooledWorker } from '@das/workers';
import type { FilePages } from '../../files/file-pages.js';
import { ItemPages } from '../store-pages.js';
import type { AttemptContext } from '../attempt-context.js';

/** The items of one attempt, and their files. */
export class PartInput {
  /** Undefined if the store has no items for the part, as for a range. */
  readonly pages: ItemPages | undefined;
  /** Undefined if the items of the job are not files. */
  files: FilePages | undefined;
  readonly hasFiles: boolean;

  /** `signal` cancels the reads. */
  constructor(
    private readonly context: Pick<AttemptContext, 'store' | 'inputFiles'>,
    private readonly input: JobSpec['input'],
    private readonly assignment: Assignment,
    signal: AbortSignal,
  ) {
    const isFetched = assignment.kind === 'map' && input.kind !== 'range';
    this.pages = isFetched ? new ItemPages(context.store, assignment, signal) : undefined;
    this.hasFiles = input.kind === 'blocks' && input.files === true;
  }

  /** Fetches the first items and their files in advance. */
  prepare(): void {
    this.pages?.fetchFirst();
    if (this.hasFiles) this.pages?.first?.then((page) => this.context.inputFiles.fetch(page)).catch(() => undefined);
  }

  /** Yields the JSON texts of the items. Must be called before {@link open}. @throws Fault if the store lacks them. */
  async *readTexts(): AsyncGenerator<string, void> {
    const { from, to } = this.assignment;
    if (this.pages === undefined) for (let item = from; item < to; item++) yield this.findText(item) ?? '';
    else
      for await (const { raw, count } of this.pages.preview()) yield* new TextDecoder().decode(raw).split('\n', count);
  }

  readonly findText = (item: number): string | undefined => {
    if (this.input.kind === 'range') return String(this.input.from + item);
    return this.hasFiles ? this.files?.findName(item) : this.pages?.findText(item);
  };

  /** Returns the items for a worker. `watch` sees them as the store has them. */
  async open(worker: PooledWorker, watch: (pages: Pages) => Pages): Promise<Pages | undefined> {
    const pages = this.pages && watch(this.pages.next);
    if (!this.hasFiles || pages === undefined) return pages;
    this.files = await this.context.inputFiles.createPages(worker, pages, this.assignment.from);
    return this.files.read;
  }
}
