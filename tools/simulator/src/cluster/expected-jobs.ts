import { type JobState, isJobEnded } from '@das/contracts';
import { type StoredPart, isPartOpen } from '@das/store-core';
import type { MemoryJob } from '@das/store-core/testing';
import { failFastThreshold } from '@das/scheduler';
import type { Act } from './operations.js';

const enum Item {
  open,
  committed,
  failed,
}

/**
 * The expected state of one job. It is derived from the requests that the store accepted, and compared with the stored job after each
 * request.
 */
export class ExpectedJobs {
  #generation = 0;
  #state: JobState = 'submitted';
  #cut = 0;
  #stored = 0;
  #items: Item[] = [];
  /** True if the job failed early, because many items had failed and none had succeeded. */
  isHopeless = false;
  /** If this job is a retry of an earlier job: the items whose results were copied from the earlier job. */
  readonly #kept = new Set<number>();
  readonly #steps = new Set<string>();
  /** Committed attempts, in the form `part/attempt`. */
  readonly #committed = new Set<string>();

  constructor(
    private readonly job: string,
    private readonly fail: (promise: string, text: string) => never,
  ) {}

  get ended(): boolean {
    return isJobEnded(this.#state);
  }

  checkAct(job: MemoryJob, act: Act, checksParts: boolean): void {
    this.#checkGeneration(job);
    if (act.op === 'commitPart') this.#commit(job, act as Act<'commitPart'>);
    if (checksParts || job.state !== this.#state) this.#checkParts(job);
    this.#checkState(job);
  }

  /** Checks that generations only increase and that an ended job does not change. */
  #checkGeneration(job: MemoryJob): void {
    if (job.generation < this.#generation)
      this.fail('generations never fall', `${this.job} fell from ${this.#generation} to ${job.generation}`);
    if (job.generation > this.#generation) {
      if (this.ended) this.fail('an ended job stays as it is', `${this.job} started again`);
      this.#generation = job.generation;
      this.#cut = 0;
      this.#stored = 0;
      this.#items = [];
      this.#steps.clear();
      this.#committed.clear();
      if (job.spec.retry !== undefined) this.#recordKept(job);
    }
    if (job.cut < this.#cut || job.items < this.#stored)
      this.fail(
        'the numbers of cut and stored items never fall',
        `${this.job}: ${job.cut} of ${job.items} items are cut`,
      );
    this.#cut = job.cut;
    this.#stored = job.items;
  }

  /**
   * If this job is a retry of an earlier job, records which items already have a result. These items have numbers below `cut`, but belong
   * to no part.
   */
  #recordKept({ parts, cut }: MemoryJob): void {
    for (let item = 0; item < cut; item += 1) this.#kept.add(item);
    for (const { from, to } of parts.values()) for (let item = from; item < to; item += 1) this.#kept.delete(item);
    for (const item of this.#kept) this.#items[item] = Item.committed;
  }

  /** Returns the first item from `at` on that has no result from the earlier job. The next part must begin with this item. */
  #skipKept(at: number): number {
    let next = at;
    while (this.#kept.has(next)) next += 1;
    return next;
  }

  #commit(job: MemoryJob, { request, reply }: Act<'commitPart'>): void {
    const { part, attempt, generation } = request.attempt;
    const name = `${part}/${attempt}`;
    if (reply?.outcome === 'alreadyCommitted' && generation === this.#generation && !this.#committed.has(name))
      this.fail('a commit is confirmed only if it happened', `${this.job} ${name}`);
    if (reply?.outcome !== 'committed' && reply?.outcome !== 'alreadyCommitted' && this.#committed.has(name)) {
      if (generation === this.#generation)
        this.fail('a repeated commit is confirmed', `${this.job} ${name} is ${reply?.outcome ?? 'unknown'}`);
    }
    if (reply?.outcome !== 'committed') return;
    if (generation !== this.#generation)
      this.fail('no commit of an earlier generation is accepted', `${this.job} ${name} of generation ${generation}`);
    if (this.ended) this.fail('an ended job stays as it is', `${this.job} ${name} was committed`);
    if (this.#committed.has(name)) this.fail('each item is committed exactly once', `${this.job} ${name}, twice`);
    this.#committed.add(name);
    if (request.fatal !== undefined) return;
    if (part.startsWith('map:')) this.#recordItems(request, job);
    else if (request.done.length > 0) this.#recordStep(part);
  }

  #recordItems({ attempt, done, failures }: Act<'commitPart'>['request'], { spec }: MemoryJob): void {
    const tries = Number(/~(\d+)$/.exec(attempt.part)?.[1] ?? 0);
    for (const { from, to } of done) for (let item = from; item < to; item += 1) this.#set(item, Item.committed);
    if (tries < spec.options.retries) return;
    for (const { item } of failures) this.#set(item, Item.failed);
  }

  #set(item: number, to: Item): void {
    if ((this.#items[item] ?? Item.open) !== Item.open)
      this.fail('each item is committed exactly once', `${this.job} item ${item} has a second result`);
    this.#items[item] = to;
  }

  #recordStep(part: string): void {
    const name = part.replace(/~\d+$/, '');
    if (this.#steps.has(name))
      this.fail('each item is committed exactly once', `${this.job} ${name} has a second result`);
    this.#steps.add(name);
  }

  /**
   * Checks that the `map` parts cover all items below `cut` without gaps, and that the state of each part matches the expected states of
   * its items.
   */
  #checkParts(job: MemoryJob): void {
    const maps = new Map<number, StoredPart>();
    for (const part of job.parts.values()) {
      if (part.attempts.filter(({ state }) => state === 'committed').length > 1)
        this.fail('each item is committed exactly once', `${this.job} ${part.part} by two attempts`);
      if (part.kind !== 'map' || part.state === 'replaced') continue;
      if (maps.has(part.from))
        this.fail('parts partition the cut range', `${this.job}: two parts begin at ${part.from}`);
      maps.set(part.from, part);
    }
    let at = this.#skipKept(0);
    for (let part = maps.get(at); part !== undefined; part = maps.get(at)) {
      this.#checkItems(part);
      at = this.#skipKept(part.to);
      maps.delete(part.from);
      if (part.to <= part.from) break;
    }
    if (at !== job.cut || maps.size > 0)
      this.fail(
        'parts partition the cut range',
        `${this.job}: parts reach ${at} of ${job.cut}, ${maps.size} parts are separate`,
      );
  }

  #checkItems(part: StoredPart): void {
    if (part.fatal === true) return;
    const expected = part.state === 'committed' ? Item.committed : part.state === 'failed' ? Item.failed : Item.open;
    for (let item = part.from; item < part.to; item += 1) {
      if ((this.#items[item] ?? Item.open) !== expected)
        this.fail(
          'a committed item stays committed',
          `${this.job} item ${item}: its part ${part.part} is ${part.state}`,
        );
    }
  }

  #checkState(job: MemoryJob): void {
    if (job.state === this.#state) return;
    if (this.ended) this.fail('an ended job stays as it is', `${this.job}: ${this.#state}, then ${job.state}`);
    this.#state = job.state;
    if (job.state === 'succeeded') this.#checkComplete(job);
    if (job.state === 'failed') this.#checkAllRan(job);
    if (this.ended && [...job.parts.values()].some(isPartOpen))
      this.fail('no job ends with open parts', `${this.job} ${job.state}`);
  }

  /**
   * Checks that all items of a job have run before the job fails because of failed items. The job may fail earlier if it has the limit
   * `halt`, at its deadline, if a part failed permanently, or if many items failed and none succeeded.
   */
  #checkAllRan({ spec, sealed, items, parts, failure }: MemoryJob): void {
    if (failure?.code === 'JOB_TIME_LIMIT' && spec.options.deadlineMs !== undefined) return;
    if (spec.options.halt !== undefined || [...parts.values()].some(({ fatal }) => fatal === true)) return;
    const ran = this.#items.filter((item) => item !== Item.open);
    this.isHopeless = !ran.includes(Item.committed) && ran.length >= failFastThreshold;
    if (this.isHopeless) return;
    if (!sealed || ran.length < items)
      this.fail('failed items do not end a job early', `${this.job}: ${ran.length} of ${items} items have run`);
  }

  #checkComplete({ spec, sealed, items, failure }: MemoryJob): void {
    const failIncomplete = (what: string): never =>
      this.fail('a job succeeds only when it is complete', `${this.job}: ${what}`);
    if (!sealed) failIncomplete('its input is not complete');
    if (failure !== undefined) failIncomplete('it failed');
    for (let item = 0; item < items; item += 1)
      if ((this.#items[item] ?? Item.open) === Item.open) failIncomplete(`item ${item} has no result`);
    const { reduce, gather, main } = spec.functions;
    const steps = reduce ? Array.from({ length: spec.options.buckets }, (_, b) => `reduce:${b}-${b + 1}`) : [];
    if (gather || reduce) steps.push('gather:0-1');
    if (main) steps.push('main:0-1');
    for (const step of steps) if (!this.#steps.has(step)) failIncomplete(`${step} has no result`);
  }
}
