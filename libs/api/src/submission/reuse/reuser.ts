import { Injectable } from '@nestjs/common';
import {
  type JobRecord,
  type JobSpec,
  getMode,
  getOwner,
  keepResults,
  listJobs,
  listOutputObjects,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import { StoreClient } from '@das/store-client';
import { readItemLines } from '../../jobs/item-texts.js';
import { JobFiles } from '../../jobs/results/job-files.js';
import { PartialResults } from '../../jobs/results/partial-results.js';
import { apiLimits } from '../../shared/config.js';
import type { NewJob } from '../job-creator.js';
import { JobVariables } from '../job-variables.js';
import { KeptRows } from './kept-rows.js';
import {
  checkReusingJob,
  createItemKey,
  createReuseFault,
  findItemOutput,
  findObstacle,
  hasSameCode,
  listGaps,
  listReuseNotes,
  reuseItemsMax,
} from './reuse-rules.js';

type ItemKey = ReturnType<typeof createItemKey>;
/** The numbers that the items of the earlier job have in the new job. */
type Moves = Map<number, number>;

const gapsPerRequestMax = 1_000;

const amend = (spec: JobSpec, reuse: JobId | undefined, notes: readonly string[]): JobSpec => ({
  ...spec,
  notes: [...notes, ...(spec.notes ?? [])],
  options: { ...spec.options, reuse },
});

/** Copies the results of equal items from an earlier job to a new one. The new job does not depend on the earlier one afterwards. */
@Injectable()
export class Reuser {
  /** Repeats each request while the store is unavailable. */
  readonly #patient: Pick<StoreClient, 'ask'> = {
    ask: (operation, body, raw) =>
      this.store.retry(apiLimits.storeAwayMaxMs, () => this.store.ask(operation, body, raw)),
  };

  constructor(
    private readonly store: StoreClient,
    private readonly results: PartialResults,
    private readonly files: JobFiles,
    private readonly variables: JobVariables,
  ) {}

  /**
   * Returns a job that gets the results of an earlier job before it starts. Returns a job without `reuse` and `resume` unchanged.
   * @throws Fault JOB_NOT_FOUND; REQUEST_INVALID if the results cannot be reused.
   */
  async plan(job: NewJob): Promise<NewJob> {
    const { spec } = job;
    const { reuse, resume = false } = spec.options;
    if (reuse === undefined && !resume) return job;
    checkReusingJob(spec);
    // Only the client knows the variables and the files of a job in place, so it must name the earlier job.
    if (reuse === undefined && getMode(spec) === 'inPlace') return job;
    const source = reuse === undefined || resume ? await this.#findSource(spec) : await this.#readSource(reuse, spec);
    if (typeof source === 'string')
      return { ...job, spec: amend(spec, undefined, [`all items run, because ${source}`]) };
    return {
      ...job,
      spec: amend(spec, source.spec.job, listReuseNotes(spec, source.spec)),
      prepare: (items) => this.#copyResults(source, job, items),
    };
  }

  async #readSource(id: JobId, spec: JobSpec): Promise<JobRecord> {
    const { record } = await this.store.readJob(id);
    const obstacle = this.#findObstacle(record, spec);
    if (obstacle !== undefined) throw createReuseFault(spec, obstacle);
    return record;
  }

  /** Returns the owner's newest job whose results can be kept, or why there is none. The option `reuse` limits the search to one job. */
  async #findSource(spec: JobSpec): Promise<JobRecord | string> {
    const { reuse } = spec.options;
    let newestObstacle: string | undefined;
    for await (const record of this.#listWithSameCode(spec)) {
      if (reuse !== undefined && record.spec.job !== reuse) continue;
      const obstacle = this.#findObstacle(record, spec);
      if (obstacle === undefined || reuse !== undefined) return obstacle ?? record;
      newestObstacle ??= obstacle;
    }
    if (reuse !== undefined) return `job ${reuse} was deleted or has other code`;
    return newestObstacle ?? 'no earlier job has the same code and included files';
  }

  async *#listWithSameCode(spec: JobSpec): AsyncGenerator<JobRecord> {
    let cursor: string | undefined;
    do {
      const { body } = await this.store.ask(listJobs, { code: spec.code, owner: getOwner(spec), limit: 50, cursor });
      yield* body.jobs.filter((job) => !job.isUnreadable && hasSameCode(job.spec, spec));
      cursor = body.next;
    } while (cursor !== undefined);
  }

  #findObstacle(source: JobRecord, spec: JobSpec): string | undefined {
    const hasEqualValues = this.variables.haveEqualValues(source.spec, spec);
    return (
      findObstacle(source, spec) ??
      (hasEqualValues ? undefined : `job ${source.spec.job} differs in the values of --env`)
    );
  }

  /** @throws Fault REQUEST_INVALID if the job has too many items; the store's faults. */
  async #copyResults(source: JobRecord, { spec, codeText }: NewJob, items: number): Promise<void> {
    if (items > reuseItemsMax)
      throw createReuseFault(spec, `the job has ${items} items, but the maximum is ${reuseItemsMax}`);
    const { job, options } = spec;
    const toKey = createItemKey(spec, codeText);
    const moves = await this.#copyValues(source, job, await this.#indexItems(spec, items, toKey), toKey);
    if (options.outputFiles === true) await this.#copyFiles(source, job, moves);
    const isKept = new Uint8Array(items);
    for (const item of moves.values()) isKept[item] = 1;
    const gaps = listGaps(isKept, options.itemsPerPart);
    for (let at = 0; at < gaps.length; at += gapsPerRequestMax)
      await this.#patient.ask(keepResults, { job, gaps: gaps.slice(at, at + gapsPerRequestMax) });
    await this.#patient.ask(keepResults, { job, totals: { kept: moves.size, cut: isKept.lastIndexOf(1) + 1 } });
    // If the earlier job was deleted in the meantime, the objects of its files may be lost.
    await this.store.readJob(source.spec.job);
  }

  /** Returns the numbers of the items of the new job by their keys, the last item first. */
  async #indexItems(spec: JobSpec, items: number, toKey: ItemKey): Promise<Map<string, number[]>> {
    const wanted = new Map<string, number[]>();
    let item = 0;
    for await (const text of readItemLines(this.store, { spec, generation: 1, items })) {
      const key = toKey(text, item);
      const equal = wanted.get(key);
      if (equal === undefined) wanted.set(key, [item++]);
      else equal.push(item++);
    }
    for (const equal of wanted.values()) equal.reverse();
    return wanted;
  }

  async #copyValues(source: JobRecord, job: JobId, wanted: Map<string, number[]>, toKey: ItemKey): Promise<Moves> {
    const rows = new KeptRows(this.#patient, job, 'map', source.spec.job);
    const texts = readItemLines(this.store, source);
    const moves: Moves = new Map();
    let [next, text] = [0, ''];
    for await (const page of this.results.readAll(source)) {
      for (const { item, result } of page) {
        for (; next <= item; next++) text = (await texts.next()).value ?? '';
        const output = findItemOutput(source.spec, result);
        if (output?.skipped === true) continue;
        // Equal items can have different results, for example the repetitions of a random trial. So each result is used only once.
        const target = wanted.get(toKey(text, item))?.pop();
        if (target === undefined) continue;
        moves.set(item, target);
        await rows.add(target, `${result}\n`);
        for (const object of output ? listOutputObjects(output) : []) await rows.addObject(object);
      }
      await rows.send();
    }
    return moves;
  }

  async #copyFiles(source: JobRecord, job: JobId, moves: Moves): Promise<void> {
    const rows = new KeptRows(this.#patient, job, 'files', source.spec.job);
    // The lines of an item are added together, because its rows are numbered.
    let [target, lines] = [0, ''];
    for await (const { file } of this.files.list(source.spec.job)) {
      const item = moves.get(file.item ?? -1);
      if (item === undefined) continue;
      if (item !== target) {
        await rows.add(target, lines);
        [target, lines] = [item, ''];
      }
      lines += `${JSON.stringify({ ...file, item })}\n`;
      if (file.bytes > 0) await rows.addObject(file.pack?.object ?? file.sha256);
    }
    await rows.add(target, lines);
    await rows.send();
  }
}
