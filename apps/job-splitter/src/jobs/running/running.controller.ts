import {
  Fault,
  type RequestOf,
  type RunningDetail,
  type RunningList,
  abortNodeItems,
  api,
  isAvailable,
  isWithheld,
  listNodeItems,
} from '@das/contracts';
import { type Clock, type JobId, withTimeout } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Inject } from '@nestjs/common';
import { ClusterService } from '../../cluster/cluster.service.js';
import { type Call, Serves } from '../../operations/serves.js';
import { HeartbeatsService } from '../../shared/heartbeats.service.js';
import { readItemTexts, toShownItem } from '../item-texts.js';
import { collectRunning } from './node-items.js';
import { OwnersService } from '../../shared/owners.service.js';

/** Time after which a list is sent without the reply of a node, or without the inputs (ms). */
const listMs = 1_500;
const inputChars = 200;

/** The running items. The nodes are asked on request, so nothing is measured while nobody looks. */
@Controller()
export class RunningController {
  constructor(
    private readonly owners: OwnersService,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly heartbeats: HeartbeatsService,
    private readonly cluster: ClusterService,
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

  /** Each executor that may run the job gets the request, because an item that waits can go to any of them. Nothing is stored, because the client repeats it. */
  @Serves(api.abortItems)
  async abort({ job: id, items }: RequestOf<typeof api.abortItems>) {
    const { job, command, options } = (await this.store.readJob(id)).record.spec;
    if (command !== undefined)
      throw new Fault('REQUEST_INVALID', `job ${job} runs a command, and only the items of a script can be aborted`, {
        hint: 'cancel the whole job',
      });
    const nodes = (await this.cluster.readNodes()).nodes
      .filter(
        (node) => isAvailable(node) && node.services?.includes('executor') !== false && !isWithheld(options, node),
      )
      .map(({ name }) => name);
    const replies = await Promise.allSettled(
      nodes.map((node) => this.bus.request(abortNodeItems, { job, items }, { node, timeoutMs: listMs })),
    );
    return { silent: nodes.filter((_, index) => replies[index]?.status === 'rejected') };
  }

  /** The items are useful without their inputs, so a slow or unavailable store is not an error. */
  async #addInputs(items: readonly RunningDetail[]): Promise<RunningDetail[]> {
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
