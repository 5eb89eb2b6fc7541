import { createHash } from 'node:crypto';
import { getDefaultRetries } from '@das/contracts';
import { convertItems } from '../../items.js';
import type { Job } from '../../job.js';
import type { Submitter } from '../../pool/caller.js';
import { encodeItem } from '../../pool/job-items.js';
import { captureContext } from '../../pool/job-values.js';
import { checkSubmission, needsSandboxMessage } from '../../pool/pool-jobs.js';
import { type EncodedValue, encodeValue } from '../../pool/values.js';
import type { PoolOptions, PoolSubmitOptions } from '../../types.js';
import type { LocalCaller } from '../local-caller.js';
import type { LocalConnection } from './local-connection.js';
import { parseSchedule } from './local-schedule.js';

/** Runs the jobs of one pool in this process, for tests. It refuses what a cluster would refuse, so that a test notices it. */
export class LocalSubmitter implements Submitter {
  constructor(
    private readonly connection: LocalConnection,
    private readonly caller: LocalCaller,
    private readonly pool: PoolOptions,
    private readonly identity: string,
  ) {}

  submit(call: string, items: Iterable<unknown> | AsyncIterable<unknown>, given: PoolSubmitOptions): Promise<Job> {
    return this.connection.run(given.signal, async ({ signal }) => {
      checkSubmission(call, items, given);
      if (this.pool.sandbox === false) throw new TypeError(needsSandboxMessage);
      const context = captureContext();
      const copies = await Array.fromAsync(convertItems(items, copyItem, signal));
      const options = {
        ...given,
        retries: given.retries ?? this.pool.retries ?? getDefaultRetries({ ...this.pool, ...given }),
      };
      const schedule = parseSchedule(
        { ...given, ...this.caller.poolQuotas.describeJob(given) },
        this.connection.clock.now(),
      );
      const plan = {
        call,
        facts: { isSandboxed: true },
        hasEffects: this.pool.network === true || (this.pool.write ?? []).length > 0,
        options,
        schedule,
        items: copies,
        run: async (batch: readonly EncodedValue[]) =>
          given.batchSize === undefined
            ? [await this.caller.runItem(call, batch[0]!, context)]
            : this.caller.runBatch(call, batch, context),
      };
      const { id } = this.connection.startJob(plan, given.idempotencyKey, describeInput([this.identity, call], copies));
      return this.connection.openJob(id);
    });
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

/** @throws ItemError, as for a cluster. */
function copyItem(item: unknown, index: number): EncodedValue {
  encodeItem(item, index);
  return encodeValue(item, 'item');
}

function describeInput(names: readonly string[], items: readonly EncodedValue[]): string {
  const hash = createHash('sha256').update(JSON.stringify(names));
  for (const { text, bytes } of items) hash.update(JSON.stringify([text, bytes.length])).update(bytes);
  return hash.digest('hex');
}
