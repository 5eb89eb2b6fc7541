import { Injectable } from '@nestjs/common';
import { type JobRecord, type JobSpec, getOwner, listJobs } from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { SeriesMatch } from '@das/store-core';
import { StoreClient } from '@das/store-client';
import { JobFilesService } from '../../jobs/results/job-files.service.js';
import { type ItemResult, PartialResultsService } from '../../jobs/results/partial-results.service.js';
import type { NewJob } from '../job-creator.service.js';
import { checkUpToDate } from '../resubmission-rules.js';
import { JobVariablesService } from '../job-variables.service.js';
import { EarlierResultsService, findOutputWith } from './earlier-results.service.js';
import { createSandboxKeys } from './item-keys.js';
import { checkReusingJob, createReuseFault, findObstacle, hasSameCode, listReuseNotes } from './reuse-rules.js';

/** The numbers that the items of the earlier job have in the new job. */
type Moves = Map<number, number>;

const amend = (spec: JobSpec, reuse: JobId | undefined, notes: readonly string[]): JobSpec => ({
  ...spec,
  notes: [...notes, ...(spec.notes ?? [])],
  options: { ...spec.options, reuse },
});

/** Copies the results of equal items from an earlier job to a new one. The new job does not depend on the earlier one afterwards. */
@Injectable()
export class ReuserService {
  constructor(
    private readonly store: StoreClient,
    private readonly results: PartialResultsService,
    private readonly earlier: EarlierResultsService,
    private readonly files: JobFilesService,
    private readonly variables: JobVariablesService,
  ) {}

  /**
   * Returns a job that gets the results of an earlier job before it starts. Returns a job without `reuse` and `resume` unchanged.
   * @throws Fault JOB_NOT_FOUND; JOB_OUTDATED; REQUEST_INVALID if the results cannot be reused.
   */
  async plan(job: NewJob): Promise<NewJob> {
    const { spec } = job;
    const { reuse, resume = false } = spec.options;
    if (reuse === undefined && !resume) return job;
    checkReusingJob(spec);
    const source = reuse === undefined || resume ? await this.#findSource(spec) : await this.#readSource(reuse, spec);
    if (typeof source === 'string')
      return { ...job, spec: amend(spec, undefined, [`all items run, because ${source}`]) };
    checkUpToDate(source);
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
    const toKeys = createSandboxKeys(spec, codeText);
    const match = await this.earlier.index({ spec, generation: 1, items }, toKeys);
    await this.earlier.visitItems(source, (text, item) => match.claim(item, toKeys(text, item)));
    const moves: Moves = new Map();
    await this.earlier.copy(source, spec.job, this.#moveResults(source, match, moves));
    if (spec.options.outputFiles === true) await this.#copyFiles(source, spec.job, moves);
    await this.earlier.cutGaps(spec, match.listDone().isDone);
    // If the earlier job was deleted in the meantime, the objects of its files may be lost.
    await this.store.readJob(source.spec.job);
  }

  async *#moveResults(source: JobRecord, match: SeriesMatch, moves: Moves): AsyncGenerator<ItemResult[], void> {
    for await (const page of this.results.readAll(source))
      yield page.flatMap((found) => {
        const hasRun = findOutputWith('skipped', source.spec, found.result) === undefined;
        const item = hasRun ? match.finish(found.item) : undefined;
        if (item !== undefined) moves.set(found.item, item);
        return item === undefined ? [] : { ...found, item };
      });
  }

  async #copyFiles(source: JobRecord, job: JobId, moves: Moves): Promise<void> {
    const rows = this.earlier.openRows(job, 'files', source.spec.job);
    // The lines of an item are added together, because its rows are numbered.
    let target = 0;
    let lines = '';
    for await (const { file } of this.files.list(source.spec.job)) {
      const item = moves.get(file.item ?? -1);
      if (item === undefined) continue;
      if (item !== target) {
        await rows.add(target, lines);
        target = item;
        lines = '';
      }
      lines += `${JSON.stringify({ ...file, item })}\n`;
      if (file.bytes > 0) await rows.addObject(file.pack?.object ?? file.sha256);
    }
    await rows.add(target, lines);
    await rows.send();
  }
}
