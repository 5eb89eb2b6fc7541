/* Shows the output of a job, and the notes of the cluster about it. */
import { followJob } from '@das/api-client';
import type { JobEvent } from '@das/contracts';
import { type Cancel, type Clock, succeeds } from '@das/kernel';
import type { Connection } from '../connection.js';
import type { StartedJob } from '../launcher.js';
import type { Warn } from './warnings.js';

/** Time for which the end of a job waits for its last events (ms). */
const lastEventsMs = 2_000;
/** Time for which a job may wait without a warning (ms). */
const silentWaitMs = 3_000;
/** The reasons to wait that follow from the job itself, or that are usual in a busy cluster. */
const usualWaits = new Set([
  'concurrency',
  'rate',
  'quota',
  'delay',
  'retry',
  'input',
  'steps',
  'slots',
  'files',
  'fetch',
]);

interface WatchOptions {
  readonly showsOutput: boolean;
  readonly warn: Warn;
}

/** Follows the events of a job until `finish` of the returned job is called. The reader of the results reports all errors. */
export function watchJob(connection: Connection, job: StartedJob, { showsOutput, warn }: WatchOptions): StartedJob {
  const stop = new AbortController();
  const wait = new WaitWarning(connection.clock, warn);
  const show = (event: JobEvent): void => {
    if (event.event === 'note') warn(event.message, event.annotations);
    if (event.event === 'log') printLines(event);
    if (event.event === 'progress') wait.update(event);
  };
  const following = succeeds(followJob(connection, job.id, show, stop.signal, { logs: showsOutput }));
  const finish = async (): Promise<void> => {
    const cancel = connection.clock.callAfter(lastEventsMs, () => stop.abort());
    await Promise.all([following, job.finish()]);
    cancel();
    wait.clear();
  };
  return { ...job, finish };
}

function printLines({ stream, lines, unfinished = [] }: Extract<JobEvent, { event: 'log' }>): void {
  process[stream].write(lines.map((line, index) => (unfinished.includes(index) ? line : `${line}\n`)).join(''));
}

/** Warns if no item of a job has run for some time, for example because no node has its labels. */
class WaitWarning {
  #cancel: Cancel | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly warn: Warn,
  ) {}

  update({ running, waiting }: Extract<JobEvent, { event: 'progress' }>): void {
    if (running > 0 || waiting === undefined || usualWaits.has(waiting.code)) return this.clear();
    this.#cancel ??= this.clock.callAfter(silentWaitMs, () =>
      this.warn(`the job waits. ${waiting.text}`, waiting.annotations),
    );
  }

  clear(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
