import { Injectable } from '@nestjs/common';
import {
  type ItemOutput,
  type JobRecord,
  type JobSpec,
  type Ranges,
  hasOutput,
  itemOutputSchema,
  keepResults,
  listOutputObjects,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import { createRandomKey } from '@das/platform/basics';
import { SeriesMatch } from '@das/store-core';
import { StoreClient } from '@das/store-client';
import { type StoredItems, readItemPages } from '../../jobs/item-texts.js';
import type { ItemResult } from '../../jobs/results/partial-results.service.js';
import { apiLimits } from '../../shared/config.js';
import type { ItemKeys } from './item-keys.js';
import { KeptRows } from './kept-rows.js';
import { createReuseFault, listGaps, reuseItemsMax } from './reuse-rules.js';

const gapsPerRequestMax = 1_000;
const marks = { sha256: '"sha256":', skipped: '"skipped":' };

/** Returns the output in the result of a command, if it has this field. Parsing every result would be slow. */
export const findOutputWith = (field: 'sha256' | 'skipped', spec: JobSpec, result: string): ItemOutput | undefined =>
  hasOutput(spec) && result.includes(marks[field]) ? itemOutputSchema.safeParse(JSON.parse(result)).data : undefined;

export const createMatch = (): SeriesMatch => new SeriesMatch(Buffer.from(createRandomKey(4)).readInt32LE());

/** @throws Fault REQUEST_INVALID if `spec` would have to compare too many items. */
export function checkSize(spec: JobSpec, items: number, max = reuseItemsMax): void {
  if (items > max) throw createReuseFault(spec, `the job has ${items} items, but the maximum is ${max}`);
}

/** The steps that copy results of earlier jobs to a new one, before it starts. All methods throw the faults of the store. */
@Injectable()
export class EarlierResultsService {
  /** Repeats each request while the store is unavailable. */
  readonly #patient: Pick<StoreClient, 'ask'> = {
    ask: (operation, body, raw) =>
      this.store.retry(apiLimits.storeAwayMaxMs, () => this.store.ask(operation, body, raw)),
  };

  constructor(private readonly store: StoreClient) {}

  /** Calls `visit` for each item of a job in order, but reads no further page once the caller `hasEnough`. */
  async visitItems(
    job: StoredItems,
    visit: (text: string, item: number) => void,
    hasEnough = (): boolean => false,
  ): Promise<void> {
    let item = 0;
    for await (const texts of readItemPages(this.store, job)) {
      for (const text of texts) visit(text, item++);
      if (hasEnough()) return;
    }
  }

  /** @throws Fault REQUEST_INVALID if the job has too many items. */
  async index(job: StoredItems, toKeys: ItemKeys): Promise<SeriesMatch> {
    checkSize(job.spec, job.items);
    const match = createMatch();
    await this.visitItems(job, (text, item) => {
      match.addItem(toKeys(text, item));
      checkSize(job.spec, match.lines);
    });
    return match;
  }

  openRows(job: JobId, kind: 'map' | 'files', source: JobId): KeptRows {
    return new KeptRows(this.#patient, job, kind, source);
  }

  /** Stores results of `source` for a job. They have the numbers of that job. */
  async copy(
    source: Pick<JobRecord, 'spec'>,
    job: JobId,
    pages: AsyncIterable<ItemResult[]> | ItemResult[][],
  ): Promise<void> {
    const rows = this.openRows(job, 'map', source.spec.job);
    for await (const page of pages) {
      await rows.addResults(page);
      for (const { result } of page) {
        const output = findOutputWith('sha256', source.spec, result);
        if (output !== undefined) for (const object of listOutputObjects(output)) await rows.addObject(object);
      }
      await rows.send();
    }
    // If the earlier job was deleted in the meantime, the objects of its results may be lost.
    await this.store.readJob(source.spec.job);
  }

  /** Makes these items fail without a run. */
  async markInDoubt(job: JobId, inDoubt: Ranges): Promise<void> {
    if (inDoubt.length > 0) await this.#patient.ask(keepResults, { job, inDoubt });
  }

  /** Makes parts of the items that were not kept. Returns the number of the kept ones. */
  async cutGaps({ job, options }: JobSpec, isKept: Uint8Array): Promise<number> {
    const gaps = listGaps(isKept, options.itemsPerPart);
    for (let at = 0; at < gaps.length; at += gapsPerRequestMax)
      await this.#patient.ask(keepResults, { job, gaps: gaps.slice(at, at + gapsPerRequestMax) });
    const kept = isKept.reduce((sum, one) => sum + one, 0);
    await this.#patient.ask(keepResults, { job, totals: { kept, cut: isKept.lastIndexOf(1) + 1 } });
    return kept;
  }
}
