import type { Clock, JobId } from '@das/kernel';
import type { EventLog } from '@das/messaging';
import { LRUCache } from 'lru-cache';
import { type ToAgeMax, getOrCreate, shareResult } from '../../shared/shared-result.js';

/** Maximum number of jobs whose estimate is cached. */
const jobsMax = 200;

/** Reads the leader's estimates from the progress events of jobs. The command line shows the same events, so both agree. */
export class JobEstimates {
  readonly #reads = new LRUCache<string, () => Promise<number | undefined>>({ max: jobsMax });

  constructor(
    private readonly clock: Clock,
    private readonly events: EventLog,
    private readonly toAgeMax: ToAgeMax,
  ) {}

  /**
   * Returns the time until a job ends (ms), or undefined if the leader has no estimate. All open pages share one read.
   * @throws the error of the event log.
   */
  getLeftMs(job: JobId): Promise<number | undefined> {
    return getOrCreate(this.#reads, job, () => shareResult(this.clock, this.toAgeMax, () => this.#read(job)))();
  }

  async #read(job: JobId): Promise<number | undefined> {
    const seq = await this.events.findNewest(job, 'progress');
    if (seq === 0) return undefined;
    const [newest] = await this.events.read(job, { after: seq - 1, kinds: ['progress'], limit: 1 });
    return newest?.event.event === 'progress' ? newest.event.etaMs : undefined;
  }
}
