import type { Assignment, JobSpec, ReplyOf, RequestOf, RunningDetail, listNodeItems } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type PooledWorker, type ProcessTable, measureMemory, readProcessTable } from '@das/workers';

/** An attempt that has a worker. */
export interface WorkingAttempt {
  readonly spec: Pick<JobSpec, 'options'>;
  readonly assignment: Pick<Assignment, 'job' | 'part' | 'kind' | 'from' | 'to'>;
  readonly worker: PooledWorker;
  /** Time since the start of the current item (ms). */
  readonly itemMs: number;
  /** The attempt has one item, and the position of its worker describes all jobs in it. */
  readonly isPlaced?: boolean;
}

/** Describes the running items of this node on request. */
export class RunningItems {
  #reading: Promise<ProcessTable> | undefined;

  constructor(
    private readonly node: NodeId,
    private readonly listAttempts: () => readonly WorkingAttempt[],
  ) {}

  /** Returns the oldest items, oldest first. */
  async list(
    { job, limit }: RequestOf<typeof listNodeItems>,
    among = this.listAttempts(),
  ): Promise<ReplyOf<typeof listNodeItems>> {
    const attempts = among.filter(({ assignment }) => job === undefined || assignment.job === job);
    const [found, table] = await Promise.all([this.#findItems(attempts), this.#readProcesses()]);
    const items = found
      .slice(0, limit)
      .map(([item, { worker }]) => ({ ...item, memoryBytes: measureMemory(worker.process, table) }));
    return { items, more: found.length > limit };
  }

  /** Simultaneous requests share one reading, because it takes time on a machine with many processes. */
  #readProcesses(): Promise<ProcessTable> {
    return (this.#reading ??= readProcessTable().finally(() => (this.#reading = undefined)));
  }

  async #findItems(attempts: readonly WorkingAttempt[]): Promise<Array<readonly [RunningDetail, WorkingAttempt]>> {
    const lists = attempts.map(async (attempt) =>
      (await this.#listItemsOf(attempt)).map((one) => [one, attempt] as const),
    );
    return (await Promise.all(lists)).flat().sort(([a], [b]) => b.ms - a.ms);
  }

  async #listItemsOf({ spec, assignment, worker, itemMs, isPlaced }: WorkingAttempt): Promise<RunningDetail[]> {
    const { job, part, kind, from, to } = assignment;
    const shared = { job, part, node: this.node, ms: Math.round(itemMs) };
    if (isPlaced === true) return [{ ...shared, step: 'map', item: from }];
    if (!worker.loaded || kind !== 'map') return [{ ...shared, step: worker.loaded ? kind : 'import' }];
    const { item = from, startedUpTo } = worker.runtime.readPosition();
    const oldest = Math.min(Math.max(item, from), to - 1);
    if (startedUpTo === undefined) return [{ ...shared, step: kind, item: oldest }];
    // Only the worker knows which of its started items have ended. If it is silent or runs a batch, the oldest item counts as running.
    const { itemsPerSlot = 1 } = spec.options;
    const reply = itemsPerSlot > 1 ? await worker.questions.askItems() : undefined;
    const items = reply ?? [[oldest, itemMs] as const];
    return items
      .filter(([number]) => from <= number && number < to)
      .slice(0, itemsPerSlot)
      .map(([number, ms]) => ({ ...shared, step: kind, item: number, ms: Math.round(ms) }));
  }
}
