import { Injectable } from '@nestjs/common';
import {
  Fault,
  type JobRecord,
  type OutputFrame,
  type ReplyOf,
  graceMsDefault,
  hasOutput,
  isJobEnded,
  parseFrames,
  readCommandOutput,
} from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import { JobSignalsService } from '../job-signals.service.js';
import type { OutputQuery } from '../results/item-outputs.service.js';

export interface OutputPage {
  readonly frames: readonly OutputFrame[];
  /** Number of the first byte after this page. */
  readonly next: number;
  /** True if more output is already stored. */
  readonly more: boolean;
  /** True if no output can follow. */
  readonly end: boolean;
}

/** After the grace period of a cancelled command, its node has this much time to send the last output (ms). */
const lastOutputMs = 10_000;

/** Reads the output of commands that run once, also while they run. */
@Injectable()
export class CommandOutputService {
  constructor(
    private readonly store: StoreClient,
    private readonly signals: JobSignalsService,
  ) {}

  /** Returns the job. @throws Fault JOB_NOT_FOUND; REQUEST_INVALID if the job is not a command that runs once, or `mayHaveItems` either. */
  async readJob(id: string, mayHaveItems = false): Promise<JobRecord> {
    const { record } = await this.store.readJob(id);
    if (record.spec.command?.once === true || (mayHaveItems && hasOutput(record.spec))) return record;
    throw new Fault('REQUEST_INVALID', `job ${record.spec.job} is not a command that runs once`, {
      field: 'id',
      expected: 'a job with command.once',
      hint: 'GET /v1/jobs/{id}/results returns the result of a job, /output over REST the bytes of a command with items, and /logs what a script printed',
      annotations: [{ code: 'restHint' }],
    });
  }

  /** Returns a page of output. If no output is stored yet, waits up to `waitMs` for it. */
  async readPage(record: JobRecord, query: OutputQuery, waitMs: number): Promise<OutputPage> {
    const signal = this.signals.expectOutput(record.spec.job);
    try {
      const page = await this.#read(record, query);
      if (page.frames.length > 0 || page.more || page.end || waitMs === 0) return page;
      await signal.wait(waitMs);
      return await this.#read(record, query);
    } finally {
      signal.close();
    }
  }

  /** Yields the stored output. With `follow`, continues until the command has ended, or until `gone` returns true. */
  async *read(
    record: JobRecord,
    query: OutputQuery,
    follow: boolean,
    gone: () => boolean,
  ): AsyncGenerator<readonly OutputFrame[], void> {
    const signal = this.signals.expectOutput(record.spec.job);
    let { from } = query;
    try {
      while (!gone()) {
        const page = await this.store.retry(apiLimits.storeAwayMaxMs, () => this.#read(record, { ...query, from }));
        from = page.next;
        if (page.frames.length > 0) yield page.frames;
        if (page.end || (!follow && !page.more)) return;
        if (!page.more) await signal.wait(apiLimits.eventsPollMs);
        signal.forget();
      }
    } finally {
      signal.close();
    }
  }

  async #read({ spec }: JobRecord, { stream, from }: OutputQuery): Promise<OutputPage> {
    const request = { job: spec.job, from, stream };
    const { body, raw } = await this.store.ask(readCommandOutput, request);
    const { frames, next } = selectFrames(parseFrames(raw).frames, body, { stream, from });
    const graceMs = (spec.command?.graceMs ?? graceMsDefault) + lastOutputMs;
    return { frames, next, more: body.more, end: !body.more && isComplete(body, graceMs) };
  }
}

type PageHead = Pick<ReplyOf<typeof readCommandOutput>, 'from' | 'stdoutBytes'>;

/** Removes the bytes before the requested position. If one stream was requested, also removes the bytes of the other stream. */
function selectFrames(
  frames: readonly OutputFrame[],
  { from: first, stdoutBytes }: PageHead,
  { stream, from }: OutputQuery,
): Pick<OutputPage, 'frames' | 'next'> {
  let at = stream === undefined ? first : stream === 'stdout' ? stdoutBytes : first - stdoutBytes;
  const selected: OutputFrame[] = [];
  for (const frame of frames) {
    if (stream !== undefined && frame.stream !== stream) continue;
    const data = frame.data.subarray(Math.min(frame.data.length, Math.max(0, from - at)));
    if (data.length > 0) selected.push({ stream: frame.stream, data });
    at += frame.data.length;
  }
  return { frames: selected, next: Math.max(at, from) };
}

/**
 * Returns whether no output can follow. A cancelled command can still write output until it has stopped. If its node is lost, the store
 * does not learn that the command has stopped. So the output counts as complete `graceMs` after the cancellation.
 */
function isComplete({ state, run, endedAgoMs = 0 }: ReplyOf<typeof readCommandOutput>, graceMs: number): boolean {
  if (!isJobEnded(state)) return false;
  const isStopping = state === 'cancelled' && run !== undefined && run.endedAt === undefined;
  return !isStopping || endedAgoMs > graceMs;
}
