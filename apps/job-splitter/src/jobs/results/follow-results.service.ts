import { Inject, Injectable } from '@nestjs/common';
import { type JobRecord, type JobState, getResultKind, isJobEnded } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { type ReadPosition, takeContiguousRows } from '@das/store-core';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import { type JobEndSignal, JobSignalsService } from '../job-signals.service.js';
import { JobLeasesService } from '../job-leases.service.js';
import { createRestartFault, formatFailure } from '../../shared/restarts.js';
import { type LinePosition, formatLine, labelLines } from '../item-lines.js';
import { AnnouncedResults, type OrderedPage } from './announced-results.js';
import { type ItemCursor, formatItemCursor } from './cursor.js';
import { ResultsService } from './results.service.js';
import { toFailure } from '../view.js';

/** Streams the result of a running job in order. Rows are provisional until the job succeeds. */
@Injectable()
export class FollowResultsService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly store: StoreClient,
    private readonly signals: JobSignalsService,
    private readonly leases: JobLeasesService,
    private readonly results: ResultsService,
  ) {}

  /**
   * Yields rows as soon as all rows before them are committed. Ends when the job ends, or when `gone` returns true because the client has
   * disconnected.
   * If the job does not succeed, or restarts with a new generation, the last line is `{"$failed":{…}}`.
   */
  async *follow(record: JobRecord, gone: () => boolean): AsyncGenerator<Uint8Array, void> {
    const state = yield* this.readInOrder(record, { gone, passesGaps: false }, ({ raw }) => raw);
    if (state !== undefined && state !== 'succeeded')
      yield formatFailure(toFailure((await this.store.readJob(record.spec.job)).record));
  }

  /**
   * Yields `{"item":…,"value":…}` or `{"item":…,"error":{…}}` for each item as soon as all earlier items have ended. After the end of the
   * job, yields the remaining items that have ended. Without `gone`, yields them at once.
   */
  async *followItems(record: JobRecord, gone?: () => boolean): AsyncGenerator<Uint8Array, void> {
    const label = createLabeller();
    yield* this.readInOrder(record, { gone, passesGaps: true }, (page) => label(page).bytes);
  }

  /**
   * Like {@link followItems}, for a client that can continue on any node. As in the unordered results, a cursor follows each batch of
   * complete lines and each poll, and the last line is `{"end":{"state":…}}`.
   */
  async *followWithCursors(
    record: JobRecord,
    gone: () => boolean,
    start: ItemCursor | undefined,
  ): AsyncGenerator<Uint8Array, void> {
    const label = createLabeller();
    const state = yield* this.readInOrder(record, { gone, passesGaps: true, start }, (page) => {
      const { bytes, position } = label(page);
      return position.isOpen ? bytes : Buffer.concat([bytes, formatLine({ cursor: formatItemCursor(page.known) })]);
    });
    yield formatLine({ end: { state: state ?? 'failed' } });
  }

  /** Returns the state in which the job has ended, or undefined if the stream ends for another reason. */
  private async *readInOrder(
    record: JobRecord,
    {
      gone,
      passesGaps,
      start = { last: undefined, reach: 0 },
    }: {
      readonly gone: (() => boolean) | undefined;
      readonly passesGaps: boolean;
      readonly start?: ItemCursor | undefined;
    },
    format: (page: OrderedPage) => Uint8Array,
  ): AsyncGenerator<Uint8Array, JobState | undefined> {
    const signal = this.signals.expectOutput(record.spec.job);
    const release = this.leases.hold(record.spec);
    const byItem = getResultKind(record.spec.functions) === 'map';
    const announced = byItem ? new AnnouncedResults(record.generation) : undefined;
    let isFinal = passesGaps && (gone === undefined || isJobEnded(record.state));
    try {
      for (let known: ReadPosition = { ...start, bytes: 0 }; gone?.() !== true;) {
        const { last, reach } = known;
        const read = () => this.results.readRows(record, last, isFinal ? undefined : reach);
        const { body, raw } = await this.store.retry(apiLimits.storeAwayMaxMs, read);
        if (body.generation !== record.generation) return void (yield formatRestart(body.generation));
        known = takeContiguousRows(body.rows, known, byItem && !isFinal);
        const bytes = format({ rows: body.rows, raw: raw.subarray(0, known.bytes), known });
        if (bytes.length > 0) yield bytes;
        if (known.bytes > 0 && body.more) continue;
        if (!isJobEnded(body.state)) {
          if (gone === undefined) return undefined;
          for await (const page of this.followAnnounced(signal, announced, known)) {
            known = page.known;
            yield format(page);
          }
        } else if (isFinal || !passesGaps || body.state === 'succeeded') return body.state;
        else isFinal = true;
      }
      return undefined;
    } finally {
      signal.close();
      release();
    }
  }

  /** Yields the results that announcements contain. Ends when the store has the next ones, when the job ends, or when it is time to poll. */
  private async *followAnnounced(
    signal: JobEndSignal,
    announced: AnnouncedResults | undefined,
    known: ReadPosition,
  ): AsyncGenerator<OrderedPage, void> {
    const until = this.clock.monotonic() + apiLimits.followPollMs;
    announced?.dropBefore(known.reach);
    for (let left = until - this.clock.monotonic(); left > 0; left = until - this.clock.monotonic()) {
      await signal.wait(left);
      signal.forget();
      const commits = signal.takeCommits();
      if (signal.state !== undefined || commits === undefined) return;
      announced?.add(commits);
      for (let page; (page = announced?.takeNext(known)) !== undefined; known = page.known) {
        if (page === 'stored') return;
        yield page;
      }
    }
  }
}

function createLabeller(): (page: OrderedPage) => ReturnType<typeof labelLines> {
  let line: LinePosition = { item: 0, isOpen: false };
  return ({ rows, raw }) => {
    const labelled = labelLines(rows, raw, line);
    line = labelled.position;
    return labelled;
  };
}

function formatRestart(generation: number): Uint8Array {
  const { code, message } = createRestartFault(generation);
  return formatFailure({ code, message });
}
