import { Inject, Injectable } from '@nestjs/common';
import { type SlotHistoryView, getJob, slotHistory, type RequestOf } from '@das/contracts';
import { type Clock, type JobId, deleteOldest } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { shareResult, getOrCreate } from '../../shared/shared-result.js';

type HistoryMinutes = RequestOf<typeof slotHistory>['minutes'];

/** Time for which the history is cached for all open pages (ms). New values do not arrive more often than this. */
const sharedMs = 2_000;
const timeoutMs = 3_000;
/** Number of job names to remember. Names never change. */
const namesMax = 1_000;

/** Reads which jobs used the slots of the cluster, and adds the names of these jobs. */
@Injectable()
export class HistoryService {
  readonly #names = new Map<JobId, string>();
  readonly #ranges = new Map<HistoryMinutes, () => Promise<SlotHistoryView>>();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {}

  /** @throws Fault if no telemetry service replies. */
  read(minutes: HistoryMinutes): Promise<SlotHistoryView> {
    const load = () => this.#load(minutes);
    return getOrCreate(this.#ranges, minutes, () => shareResult(this.clock, () => sharedMs, load))();
  }

  async #load(minutes: HistoryMinutes): Promise<SlotHistoryView> {
    const { body } = await this.bus.request(slotHistory, { minutes }, { timeoutMs });
    const jobs = body.jobs.map(async (job) => ({ ...job, name: await this.#name(job.id) }));
    return { ...body, jobs: await Promise.all(jobs) };
  }

  /** Returns the name of a job, or its ID if the job was deleted or the database does not respond. */
  async #name(id: JobId): Promise<string> {
    const known = this.#names.get(id);
    if (known !== undefined) return known;
    const reply = await this.bus.request(getJob, { job: id }, { timeoutMs }).catch(() => undefined);
    const name = reply?.body.job?.spec.name;
    if (name === undefined) return id;
    this.#names.set(id, name);
    deleteOldest(this.#names, namesMax);
    return name;
  }
}
