import { Inject, Injectable } from '@nestjs/common';
import { type JobRecord, isJobEnded, readOutput } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import { createRestartFault } from '../../shared/restarts.js';
import { formatLine } from '../item-lines.js';
import { JobSignalsService } from '../job-signals.service.js';
import { JobLeasesService } from '../job-leases.service.js';
import { toFailure } from '../view.js';
import {
  type CommitPosition,
  type LabelledPage,
  createFirstPosition,
  formatCommitCursor,
  parseCommitCursor,
  takeAnnounced,
  takeStoredPage,
  toLastRow,
} from './commit-position.js';
import { checkItemResults } from './partial-results.service.js';

interface Page extends LabelledPage {
  /** True if the store has no next page yet, although the position is inside a commit. */
  readonly isWaiting?: true;
  /** Set on the last page. */
  readonly end?: { readonly state: string; readonly error?: { readonly code: string; readonly message: string } };
}

/** Delivers the result of each item once, in the order of the commits. */
@Injectable()
export class UnorderedResultsService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly store: StoreClient,
    private readonly signals: JobSignalsService,
    private readonly leases: JobLeasesService,
  ) {}

  /**
   * Returns the position of a cursor, or the first position.
   * @throws Fault REQUEST_INVALID if the cursor is not valid, or if the items have no results of their own.
   */
  findStart(record: JobRecord, cursor: string | undefined): CommitPosition {
    checkItemResults(record.spec, 'unordered');
    return cursor === undefined ? createFirstPosition(record.generation) : parseCommitCursor(cursor);
  }

  /** Yields the results, a cursor after each batch that ends with a complete line, and finally the end of the job. */
  async *follow(record: JobRecord, start: CommitPosition): AsyncGenerator<Uint8Array, void> {
    for await (const { bytes, position, end } of this.#readPages(record, start, Infinity)) {
      const cursor = position.inside?.isOpen === true ? [] : [formatLine({ cursor: formatCommitCursor(position) })];
      yield Buffer.concat([bytes, ...cursor, ...(end ? [formatLine({ end })] : [])]);
    }
  }

  /** Returns the next results as the reply to a message. Waits at most `waitMs` for them. */
  async readPage(record: JobRecord, start: CommitPosition, waitMs: number) {
    let page: Page = { bytes: new Uint8Array(), position: start };
    for await (page of this.#readPages(record, start, this.clock.monotonic() + waitMs))
      if (page.bytes.length > 0) break;
    const { bytes, position, end } = page;
    const body = { next: formatCommitCursor(position), ...(end && { end: end.state }) };
    return { body, raw: end ? Buffer.concat([bytes, formatLine({ end })]) : bytes };
  }

  /**
   * Yields pages until the job ends, or until the monotonic clock reaches `until`. Yields an empty page after a poll without results.
   * While the caller processes a page, nothing is read.
   */
  async *#readPages(record: JobRecord, start: CommitPosition, until: number): AsyncGenerator<Page, void> {
    const signal = this.signals.expectOutput(record.spec.job);
    const release = this.leases.hold(record.spec);
    try {
      let page = await this.#readStored(record, start);
      for (yield page; page.end === undefined && this.clock.monotonic() < until; yield page) {
        const { position } = page;
        if ((!position.inside || page.isWaiting) && signal.state === undefined)
          await signal.wait(Math.min(apiLimits.followPollMs, until - this.clock.monotonic()));
        signal.forget();
        const commits = signal.takeCommits() ?? [];
        const announced = commits.length > 0 ? takeAnnounced(position, commits) : undefined;
        page = announced ?? (await this.#readStored(record, position));
      }
    } finally {
      signal.close();
      release();
    }
  }

  async #readStored({ spec: { job } }: JobRecord, position: CommitPosition): Promise<Page> {
    const request = { job, kind: 'map' as const, bucket: 0, skipFailed: false, after: toLastRow(position) };
    const { body, raw } = await this.store.retry(apiLimits.storeAwayMaxMs, () => this.store.ask(readOutput, request));
    const { state, generation, more } = body;
    if (generation !== position.generation) {
      const { code, message } = createRestartFault(generation);
      // A line break ends an incomplete line, so that the client can parse the next one.
      const bytes = Buffer.from(position.inside?.isOpen === true ? '\n' : '');
      return { bytes, position, end: { state: 'failed', error: { code, message } } };
    }
    // The results of an earlier job are incomplete until the submission ends.
    if (state === 'submitted') return { bytes: new Uint8Array(), position, isWaiting: true };
    const page = takeStoredPage(position, body, raw);
    if (more || !isJobEnded(state)) return page;
    if (state === 'succeeded') return { ...page, end: { state } };
    const { code, message } = toFailure((await this.store.readJob(job)).record);
    return { ...page, end: { state, error: { code, message } } };
  }
}
