import { type ObjectClient, createObjectNotFoundFault } from '@das/objects';
import { Injectable } from '@nestjs/common';
import { Fault, type ReplyOf, type RequestOf, type api, appendBlock, limits, sealJob } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import { StoreClient } from '@das/store-client';
import { createBodyTooLargeFault } from '../../body/body.js';
import { UserObjects } from '../../objects/user-objects.js';
import type { Caller } from '../../shared/caller.js';
import { apiLimits } from '../../shared/config.js';
import { OwnersService } from '../../shared/owners.service.js';
import { createAppendKeyFault } from '../job-key.js';
import { sha256Hex } from '../code/scripts.service.js';
import { BlockCutter, itemsMax } from './blocks.js';
import { LocalStarterService } from '../local-starter.service.js';

/** Also keeps the objects until a job can refer to them. @throws Fault OBJECT_NOT_FOUND if one of them is not stored. */
export async function checkObjects(objects: ObjectClient, wanted: readonly string[]): Promise<void> {
  const found = new Set((await objects.find(wanted)).map(({ sha256 }) => sha256));
  const missing = wanted.find((sha256) => !found.has(sha256));
  if (missing !== undefined) throw createObjectNotFoundFault(missing);
}

type Total = ReplyOf<typeof api.addItems>;

/** The hint for a request with too many bytes. */
export const divideHint = 'divide the items among several requests';

/** Adds items to open jobs, and seals them. Keeps no state, so the client can send each request to any node. */
@Injectable()
export class OpenJobsService {
  constructor(
    private readonly store: StoreClient,
    private readonly starter: LocalStarterService,
    private readonly objects: UserObjects,
    private readonly owners: OwnersService,
  ) {}

  /**
   * Stores the lines of `body` as one block, so a request adds all of its items or none. `keyHash` is the hash of the presented key.
   * @throws Fault ITEMS_CONFLICT, JOB_CLOSED, JOB_NOT_FOUND, OBJECT_NOT_FOUND, PAYLOAD_TOO_LARGE, SCOPE_MISSING;
   * the faults of {@link createAppendKeyFault}, of {@link BlockCutter} and of the store.
   */
  async add(
    { job: id, from, objects }: RequestOf<typeof api.addItems>,
    body: Uint8Array,
    caller: Caller,
    keyHash?: string,
  ): Promise<Total> {
    const job = await this.store.resolve(id);
    // An item can be code, such as a call of the Python client. It runs with the variables and folders of the job.
    await this.owners.requireFeeder(caller, job);
    const texts = parseItems(body, from);
    if (objects !== undefined) await checkObjects(this.objects.open(caller), objects);
    const lines = Buffer.from(`${texts.join('\n')}\n`);
    if (lines.length > limits.pageBytesMax)
      throw createBodyTooLargeFault('the text of the items', limits.pageBytesMax, { hint: divideHint });
    const block = { no: from, from, to: from + texts.length, digest: sha256Hex(lines) };
    const store = async (startOn?: NodeId) => {
      const request = { job, generation: 1, block, objects, isOpen: true, keyHash, startOn };
      return (await this.store.ask(appendBlock, request, lines)).body;
    };
    const { outcome, items = 0 } = await this.store.retry(apiLimits.storeTimeoutMs, () =>
      texts.length === 1 ? this.starter.startHere({ warmFor: job }, lines, store) : store(),
    );
    if (outcome === 'stored' || outcome === 'same') return { items };
    if (outcome === 'otherKey') throw createAppendKeyFault(job);
    if (outcome !== 'different') throw createClosedFault(job);
    const reason = from > items ? 'earlier items are missing' : 'other items have these numbers';
    throw new Fault('ITEMS_CONFLICT', `job ${job} cannot add items from ${from} on: ${reason}`, {
      field: 'from',
      expected: String(items),
      hint: `send new items with from=${items}, and repeat a request only with the same items`,
    });
  }

  /** @throws Fault ITEMS_CONFLICT, JOB_CLOSED, JOB_NOT_FOUND; the faults of the store. */
  async seal({ job: id, items }: RequestOf<typeof api.sealJob>): Promise<Total> {
    const job = await this.store.resolve(id);
    const ask = () => this.store.ask(sealJob, { job, generation: 1, items, isOpen: true });
    const { outcome, job: record } = (await this.store.retry(apiLimits.storeTimeoutMs, ask)).body;
    if (outcome === 'sealed') return { items };
    if (outcome !== 'different' || record === undefined) throw createClosedFault(job);
    throw new Fault('ITEMS_CONFLICT', `job ${job} has ${record.items} items, not ${items}`, {
      field: 'items',
      expected: String(record.items),
      hint: 'seal the job after all requests that add items have succeeded',
    });
  }
}

/** Returns the JSON text of each item. */
function parseItems(body: Uint8Array, from: number): string[] {
  if (from >= itemsMax) throw new Fault('REQUEST_INVALID', `a job has at most ${itemsMax} items`, { field: 'from' });
  const runs: (readonly string[])[] = [];
  const collector = { items: from, addAll: (items: readonly string[]) => (runs.push(items), []) };
  const cutter = new BlockCutter('json', collector, (line) => `line ${line} of the items`);
  cutter.push(body);
  cutter.end();
  const texts = runs.flat();
  if (texts.length > 0) return texts;
  throw new Fault('INPUT_MISSING', 'the request contains no item', {
    expected: 'one JSON value on each line',
    hint: 'to renew only the lease, use PUT /v1/jobs/{id}/lease',
    annotations: [{ code: 'restHint' }],
  });
}

const createClosedFault = (job: JobId): Fault =>
  new Fault('JOB_CLOSED', `job ${job} is sealed, has ended, or was not submitted as an open job`, {
    hint: 'nothing was changed; submit a new job with "input": {"open": {}}',
  });
