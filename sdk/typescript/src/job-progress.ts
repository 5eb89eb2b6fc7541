/* The state of a job as its handle shows it. */
import { Condition } from '@das/api-client';
import { type JobEvent, type JobView, isJobEnded } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { explainView } from './hints.js';
import type { JobSource } from './job-source.js';
import type { JobProgress, JobStatus } from './types.js';

/** After this time without a change, the progress is repeated (ms). A proxy such as nginx closes a stream that is silent for a minute. */
const repeatMs = 15_000;

export type ProgressEvent = Extract<JobEvent, { event: 'progress' }>;

/** Returns whether the job waits for `resume`. With the code `client`, the job has lost its background process. */
export const isPaused = ({ waiting }: Pick<JobView, 'waiting'>): boolean =>
  waiting?.code === 'paused' || waiting?.code === 'client';

/** For the cluster, a paused job is still running. A program that shows only the state would hide the pause. */
export const toStatus = (view: JobView): JobStatus => explainView(isPaused(view) ? { ...view, state: 'paused' } : view);

function toProgress(view: JobView): JobProgress {
  const { state, items, waiting, failure } = toStatus(view);
  const reason = failure?.message ?? waiting?.text;
  return { state, done: items.committed, failed: items.failed, total: items.total, ...(reason && { reason }) };
}

function applyEvent({ state }: JobProgress, event: ProgressEvent): JobProgress {
  const { committed: done, failed, items: total, etaMs, waiting } = event;
  return {
    state,
    done,
    failed,
    total,
    ...(etaMs !== undefined && { etaMs }),
    ...(waiting && { reason: waiting.text }),
  };
}

/** Yields the current progress of a job, then each change, and at last the end. A slow consumer gets only the newest change. */
export class ProgressReader {
  readonly #changes: Condition;
  #event: ProgressEvent | undefined;
  #isRepeatDue = false;
  #end: Promise<JobView> | undefined;

  constructor(
    private readonly source: Pick<JobSource, 'read' | 'follow'>,
    private readonly clock: Clock,
    private readonly signal: AbortSignal,
  ) {
    this.#changes = new Condition(signal);
  }

  async *read(): AsyncGenerator<JobProgress, void> {
    const first = await this.source.read(this.signal);
    let shown = toProgress(first);
    yield shown;
    if (isJobEnded(first.state)) return;
    this.#follow();
    while (shown.state === 'paused' || !isJobEnded(shown.state)) yield (shown = await this.#awaitNext(shown));
  }

  #follow(): void {
    const keep = (event: JobEvent): void => {
      if (event.event === 'progress') this.#event = event;
      this.#changes.notify();
    };
    const following = this.source.follow(keep, this.signal);
    const finish = (): void => {
      this.#end = following;
      this.#changes.notify();
    };
    following.then(finish, finish);
  }

  async #awaitNext(shown: JobProgress): Promise<JobProgress> {
    this.#isRepeatDue = false;
    const cancel = this.clock.callAfter(repeatMs, () => {
      this.#isRepeatDue = true;
      this.#changes.notify();
    });
    try {
      for (;;) {
        await this.#changes.waitUntil(() => (this.#end ?? this.#event) !== undefined || this.#isRepeatDue);
        const next = await this.#readLatest(shown);
        if (this.#isRepeatDue || JSON.stringify(next) !== JSON.stringify(shown)) return next;
      }
    } finally {
      cancel();
    }
  }

  /** The cluster first sends the past events. So only an event that has got further is certainly news, and any other needs a question. */
  async #readLatest(shown: JobProgress): Promise<JobProgress> {
    if (this.#end !== undefined) return toProgress(await this.#end);
    const event = this.#event;
    this.#event = undefined;
    const gain = event === undefined ? 0 : event.committed + event.failed - shown.done - shown.failed;
    if (gain < 0 && !this.#isRepeatDue) return shown;
    if (event !== undefined && gain > 0 && shown.state === 'running' && !isPaused(event))
      return applyEvent(shown, event);
    return toProgress(await this.source.read(this.signal));
  }
}
