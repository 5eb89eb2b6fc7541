import {
  Fault,
  type ItemStack,
  type RequestOf,
  type RunningDetail,
  type RunningList,
  api,
  describePart,
  isJobEnded,
  listNodeItems,
  takeStack,
  nameItem,
} from '@das/contracts';
import { type Clock, type JobId, withTimeout } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Inject } from '@nestjs/common';
import { type Call, Serves } from '../../operations/serves.js';
import { Heartbeats } from '../../shared/heartbeats.js';
import { readItemTexts, toShownItem } from '../item-texts.js';
import { collectRunning, findStack } from './node-items.js';
import { Owners } from '../../shared/owners.js';

/** Time after which a list is sent without the reply of a node, or without the inputs (ms). */
const listMs = 1_500;
/** A node waits up to 3 s for a worker. */
const stackMs = 6_000;
const inputChars = 200;

/** The running items and their stacks. The nodes are asked on request, so nothing is measured while nobody looks. */
@Controller()
export class RunningController {
  constructor(
    private readonly owners: Owners,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly heartbeats: Heartbeats,
  ) {}

  @Serves(api.listRunning)
  async list({ job: id, ...query }: RequestOf<typeof api.listRunning>, { caller }: Call): Promise<RunningList> {
    const job =
      id === undefined ? undefined : (await this.store.readJob(await this.owners.resolve(caller, id))).record.spec.job;
    const { nodes } = await this.heartbeats.read({ job, node: query.node });
    const list = await collectRunning(nodes, { ...query, job }, async (node, request) => {
      return (await this.bus.request(listNodeItems, request, { node, timeoutMs: listMs })).body;
    });
    return { ...list, items: await this.#addInputs(await this.owners.filter(caller, list.items)) };
  }

  @Serves(api.getStack)
  async getStack({ job: id, ...query }: RequestOf<typeof api.getStack>): Promise<ItemStack> {
    const { spec, state } = (await this.store.readJob(id)).record;
    const { job } = spec;
    if (isJobEnded(state)) throw new Fault('JOB_ENDED', `job ${job} has ended (${state}), so no item is running`);
    const { nodes } = await this.heartbeats.read({ ...query, job });
    const found = await findStack(nodes, { ...query, job }, async (node, request) => {
      return (await this.bus.request(takeStack, request, { node, timeoutMs: stackMs })).body.found;
    });
    const [shown] = await this.#addInputs(found === undefined ? [] : [found]);
    if (shown !== undefined) return shown;
    const what = query.item === undefined ? query.part && describePart(query.part) : nameItem(query.item);
    const message = what === undefined ? `no item of job ${job} is running` : `${what} of job ${job} is not running`;
    throw new Fault('ITEM_NOT_RUNNING', `${message} at the moment`, { hint: `das job ${job} lists the running items` });
  }

  /** The items are useful without their inputs, so a slow or unavailable store is not an error. */
  async #addInputs<T extends RunningDetail>(items: readonly T[]): Promise<T[]> {
    const jobs = [...new Set(items.map(({ job }) => job))];
    const inputs = new Map<string, string>();
    const reads = jobs.map((job) => this.#readInputs(job, items, inputs));
    await withTimeout(this.clock, listMs, Promise.allSettled(reads), () => undefined);
    return items.map((one) => ({ ...one, input: inputs.get(`${one.job}/${one.item}`) }));
  }

  async #readInputs(job: JobId, items: readonly RunningDetail[], inputs: Map<string, string>): Promise<void> {
    const numbers = items.flatMap((one) => (one.job === job && one.item !== undefined ? [one.item] : []));
    if (numbers.length === 0) return;
    const { record } = await this.store.readJob(job);
    for (const [item, text] of await readItemTexts(
      this.store,
      record,
      numbers.sort((a, b) => a - b),
    )) {
      const shown = toShownItem(record, text) ?? '';
      inputs.set(`${job}/${item}`, shown.length > inputChars ? `${shown.slice(0, inputChars)}...` : shown);
    }
  }
}
