import type { JobEvent, Note } from '@das/contracts';
import { type Cancel, type Clock, type JobId, withTimeout, getErrorMessage } from '@das/kernel';
import type { EventLog } from '@das/messaging';
import { CLOCK, EVENT_LOG, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';

type LogEvent = Extract<JobEvent, { event: 'log' }>;
type LogKey = Omit<LogEvent, 'event' | 'at' | 'lines' | 'unfinished'>;

const linesPerBatch = 100;
/** Maximum size of a batch (characters). JSON needs at most six bytes for a character, so a batch stays below the payload limit of NATS. */
const charsPerBatch = 300_000;
const flushMs = 200;
/** Maximum number of batches that wait for the event log. Further lines are dropped and counted. */
const batchesMax = 400;
/** Maximum time for which a commit waits for the log lines of its attempt (ms). An unavailable event log must not block commits. */
export const endMs = 2_000;
/** Number of notes that the node remembers, so that it does not repeat them. */
const notesMax = 1_000;

/**
 * Sends the lines that scripts print to the event log, in batches and in order. Lines can be lost, but this never changes the result of a
 * job.
 */
@Injectable()
export class JobLogsService {
  readonly #open = new Map<string, { key: LogKey; lines: string[]; unfinished: number[]; chars: number }>();
  /** The batches that are neither stored nor lost yet. */
  readonly #appending = new Set<Promise<void>>();
  readonly #noted = new LRUCache<string, true>({ max: notesMax });
  #timer: Cancel | undefined;
  #lost = 0;

  constructor(
    @Inject(EVENT_LOG) private readonly events: EventLog,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
  ) {}

  /** With `isUnfinished`, no line break follows the lines. */
  add(key: LogKey, lines: readonly string[], isUnfinished = false): void {
    const name = `${key.job}/${key.part}/${key.attempt}/${key.stream}`;
    for (const line of lines) {
      const open = this.#open.get(name) ?? { key, lines: [], unfinished: [], chars: 0 };
      this.#open.set(name, open);
      if (key.annotations !== undefined) open.key = key;
      if (isUnfinished) open.unfinished.push(open.lines.length);
      open.lines.push(line);
      open.chars += line.length;
      if (open.lines.length >= linesPerBatch || open.chars >= charsPerBatch) this.#close(name);
    }
    if (this.#open.size > 0) this.#timer ??= this.clock.callAfter(flushMs, () => void this.flush());
  }

  /**
   * Completes the log of an attempt. Resolves when its lines are stored or lost, or after {@link endMs}. Does not wait for lines that other
   * attempts add later.
   */
  async end({ job, part, attempt }: Pick<LogKey, 'job' | 'part' | 'attempt'>): Promise<void> {
    for (const stream of ['stdout', 'stderr']) this.#close(`${job}/${part}/${attempt}/${stream}`);
    if (this.#appending.size > 0) await withTimeout(this.clock, endMs, Promise.all(this.#appending), () => undefined);
  }

  /**
   * Adds a note to the events of a job, once for each `topic`. Resolves when the note is stored or lost, or after {@link endMs}. Returns
   * undefined if the job has such a note already.
   */
  note(job: JobId, topic: string, note: string | Note, standingTopic?: string): Promise<void> | undefined {
    const id = `${job}-${topic}`;
    if (this.#noted.has(id)) return undefined;
    this.#noted.set(id, true);
    // With this ID, the event log also drops the same note of other nodes.
    const texts = typeof note === 'string' ? { message: note } : note;
    const event = { event: 'note', job, at: this.clock.now(), ...texts } as const;
    const appending = this.events.append({ ...event, ...(standingTopic && { standingTopic }) }, id);
    const noted = appending.catch(() => this.log.info({ job }, texts.message));
    return withTimeout(this.clock, endMs, noted, () => undefined);
  }

  /** Adds a note that names items which run again, once for each `topic`. Resolves only when it is stored. @throws the fault of the event log. */
  noteRepeat(job: JobId, topic: string, message: string): Promise<void> {
    return this.events.append({ event: 'note', job, at: this.clock.now(), message, namesRepeats: true }, topic);
  }

  /** Appends an event that is no line of the log. @throws the fault of the event log. */
  append(event: JobEvent): Promise<void> {
    return this.events.append(event);
  }

  /** Resolves when all added lines are stored or lost. */
  async flush(): Promise<void> {
    this.#timer?.();
    this.#timer = undefined;
    for (const name of [...this.#open.keys()]) this.#close(name);
    await Promise.all(this.#appending);
  }

  #close(name: string): void {
    const open = this.#open.get(name);
    this.#open.delete(name);
    if (open === undefined) return;
    const { key, lines, unfinished } = open;
    if (this.#appending.size >= batchesMax) {
      this.#lost += lines.length;
      void this.note(key.job, 'lost-lines', 'Printed lines are missing, because the log is too slow. Print less.');
      return;
    }
    const appending = this.events
      .append({ event: 'log', at: this.clock.now(), ...key, lines, ...(unfinished.length > 0 && { unfinished }) })
      .catch((error: unknown) => {
        this.#lost += lines.length;
        this.log.debug({ job: key.job, err: error }, `log lines could not be stored: ${getErrorMessage(error)}`);
      })
      .then(() => {
        this.#appending.delete(appending);
        if (this.#appending.size === 0) this.#reportLoss();
      });
    this.#appending.add(appending);
  }

  #reportLoss(): void {
    if (this.#lost > 0)
      this.log.info(
        { lines: this.#lost },
        'log lines of scripts were lost, because the event log is unavailable or too slow',
      );
    this.#lost = 0;
  }
}
