import type {
  Assignment,
  ItemStack,
  JobSpec,
  ReplyOf,
  RequestOf,
  RunningDetail,
  listNodeItems,
  takeStack,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type PooledWorker, type ProcessTable, measureMemory, readProcessTable, takeWorkerStack } from '@das/workers';
import type { SecretMask } from './script-variables.js';

/** An attempt that has a worker. */
export interface WorkingAttempt {
  readonly spec: Pick<JobSpec, 'language' | 'options'>;
  readonly assignment: Pick<Assignment, 'job' | 'part' | 'kind' | 'from' | 'to'>;
  readonly worker: PooledWorker;
  readonly mask: SecretMask;
  /** Time since the start of the current item (ms). */
  readonly itemMs: number;
}

/** Describes the running items of this node on request. */
export class RunningItems {
  #reading: Promise<ProcessTable> | undefined;

  constructor(
    private readonly node: NodeId,
    private readonly listAttempts: () => readonly WorkingAttempt[],
  ) {}

  /** Returns the oldest items, oldest first. */
  async list({ job, limit }: RequestOf<typeof listNodeItems>): Promise<ReplyOf<typeof listNodeItems>> {
    const attempts = this.listAttempts().filter(({ assignment }) => job === undefined || assignment.job === job);
    const [found, table] = await Promise.all([this.#findItems(attempts), this.#readProcesses()]);
    const items = found
      .slice(0, limit)
      .map(([item, { worker }]) => ({ ...item, memoryBytes: measureMemory(worker, table) }));
    return { items, more: found.length > limit };
  }

  /** Returns the stack of the oldest item that matches, or undefined if none is running. */
  async takeStack({ job, item, part }: RequestOf<typeof takeStack>): Promise<ItemStack | undefined> {
    const table = await this.#readProcesses();
    const attempts = this.listAttempts().filter(
      ({ assignment: one }) => one.job === job && (part ?? one.part) === one.part,
    );
    const [running, attempt] =
      (await this.#findItems(attempts, item)).find(([one]) => (item ?? one.item) === one.item) ?? [];
    if (running === undefined || attempt === undefined) return undefined;
    const { worker, spec, mask } = attempt;
    const taken = await takeWorkerStack(worker, spec.language, table, item);
    // A short item can end while the worker is asked. The stack then belongs to a later item.
    const hasMoved = running.item !== undefined && (taken.item ?? running.item) !== running.item;
    if (hasMoved && item !== undefined) return undefined;
    const [stack, processes, note] = [taken.stack, taken.processes, taken.note].map(
      (text) => text && mask.hideInText(text),
    );
    const later = hasMoved && { item: taken.item, ms: 0 };
    return { ...running, ...later, memoryBytes: measureMemory(worker, table), stack, processes, note };
  }

  /** Simultaneous requests share one reading, because it takes time on a machine with many processes. */
  #readProcesses(): Promise<ProcessTable> {
    return (this.#reading ??= readProcessTable().finally(() => (this.#reading = undefined)));
  }

  async #findItems(
    attempts: readonly WorkingAttempt[],
    wanted?: number,
  ): Promise<Array<readonly [RunningDetail, WorkingAttempt]>> {
    const lists = attempts.map(async (attempt) =>
      (await this.#listItemsOf(attempt, wanted)).map((one) => [one, attempt] as const),
    );
    return (await Promise.all(lists)).flat().sort(([a], [b]) => b.ms - a.ms);
  }

  async #listItemsOf({ spec, assignment, worker, itemMs }: WorkingAttempt, wanted?: number): Promise<RunningDetail[]> {
    const { job, part, kind, from, to } = assignment;
    const shared = { job, part, node: this.node, ms: Math.round(itemMs) };
    if (!worker.loaded || kind !== 'map') return [{ ...shared, step: worker.loaded ? kind : 'import' }];
    const { item = from, startedUpTo } = worker.runtime.readPosition();
    const oldest = Math.min(Math.max(item, from), to - 1);
    if (startedUpTo === undefined) return [{ ...shared, step: kind, item: oldest }];
    // Only the worker knows which of its started items have ended. If it is silent or runs a batch, the wanted item counts as running.
    const assumed = wanted !== undefined && oldest <= wanted && wanted < startedUpTo ? wanted : oldest;
    const { itemsPerSlot = 1 } = spec.options;
    const reply = itemsPerSlot > 1 ? await worker.questions.askItems() : undefined;
    const items = reply?.items ?? [[assumed, itemMs] as const];
    return items
      .filter(([number]) => from <= number && number < to)
      .slice(0, itemsPerSlot)
      .map(([number, ms]) => ({ ...shared, step: kind, item: number, ms: Math.round(ms) }));
  }
}
