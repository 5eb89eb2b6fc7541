import {
  type Failure,
  Fault,
  type JobState,
  type OutputRow,
  type ReplyOf,
  type RequestOf,
  abandonJob,
  appendBlock,
  appendEvents,
  eventsAdded,
  findNewestEvent,
  findNewestRetry,
  readEvents,
  cancelJob,
  changeJob,
  createJob,
  currentTerm,
  getJob,
  jobEnded,
  jobResult,
  createToken,
  findToken,
  listTokens,
  revokeToken,
  listJobRows,
  listJobs,
  listParts,
  listRepeats,
  readBlob,
  readItems,
  readOutcomes,
  readOutput,
  readPolicies,
  startSession,
  redeemTicket,
  findSession,
  endSessions,
  sealJob,
  summarizeJobs,
} from '@das/contracts';
import { createPart } from '@das/store-core';
import { MemoryResultStore } from '@das/store-core/testing';
import { type MemoryJob, createEmptyData } from '@das/store-core/testing';
import { type JobId, toEpochMs } from '@das/kernel';
import type { TypedReply, ServiceBus } from '@das/messaging';
import { FakeClock } from '@das/testing';
import { hashToken } from '@das/platform/basics';

/** Number of rows per page of output and parts. It is small, so that the tests read several pages. */
export const pageRows = 3;

/** Handles the requests about events. `store` is a separate one, so it has only the events that a test appends. */
async function serveEvents(bus: ServiceBus, store: MemoryResultStore): Promise<void> {
  await bus.handle(readEvents, (body) => store.readEvents(body));
  await bus.handle(findNewestEvent, (body) => store.findNewestEvent(body));
  await bus.handle(appendEvents, async (body) => {
    await store.appendEvents(body);
    for (const { event } of body.events) bus.publish(eventsAdded, { job: event.job });
    return {};
  });
}

/**
 * A results-store for tests of the API. It handles the requests of the contracts with the in-memory store, and does what the test
 * configures.
 */
export class FakeStore {
  /** Only a test advances this clock. */
  readonly clock = new FakeClock();
  readonly #data = createEmptyData();
  readonly #store = new MemoryResultStore(this.clock, this.#data);
  readonly jobs = this.#data.jobs;
  readonly keys: ReadonlyMap<string, { readonly job: JobId; digest: string | undefined }> = this.#data.keys;
  readonly abandoned: JobId[] = [];
  /** Called when the input of a job is complete, before the store replies. */
  onSealed: (job: MemoryJob) => void = () => undefined;
  onRead: () => void = () => undefined;
  onRefused: () => void = () => undefined;
  onAppended: () => void = () => undefined;
  /** Called when a job is created, also if the request is repeated, and when a block is appended. These requests keep an upload alive. */
  onTouched: (job: JobId) => void = () => undefined;
  onAbandoned: () => void = () => undefined;
  /** If set, most requests fail with this fault. */
  fault: Fault | undefined;
  /** If true, jobs are created and sealed, but the replies are lost. */
  answersLost = false;
  /** Like `answersLost`, but for one reply. */
  loseNextReply = false;
  /** The policies that differ from their defaults. */
  policies: Record<string, string> = {};
  /** Number of `get-job` requests. */
  gets = 0;
  /** Current and maximum number of concurrent requests that append a block. */
  appending = { now: 0, most: 0 };

  constructor(private readonly bus: ServiceBus) {}

  async start(): Promise<this> {
    const { bus } = this;
    const store = this.#store;
    await serveEvents(bus, new MemoryResultStore(this.clock));
    await bus.handle(createJob, (body, { raw }) => this.#create(body, raw));
    await bus.handle(appendBlock, (body, { raw }) => this.#append(body, raw));
    await bus.handle(sealJob, async (body) => {
      const reply = await store.sealJob(body);
      return reply.outcome === 'sealed' ? this.#replySealed(body.job, reply) : this.#deliverReply(reply);
    });
    await bus.handle(abandonJob, async (body) => {
      await store.abandonJob(body);
      this.abandoned.push(body.job);
      this.onAbandoned();
      return {};
    });
    await bus.handle(getJob, async (body) => {
      this.gets += 1;
      this.#checkFault();
      return store.getJob(body);
    });
    await bus.handle(listJobs, async (body) => (this.#checkFault(), store.listJobs(body)));
    await bus.handle(listJobRows, async (body) => (this.#checkFault(), store.listJobRows(body)));
    await bus.handle(summarizeJobs, async (body) => (this.#checkFault(), store.summarizeJobs(body)));
    await bus.handle(listParts, async (body) => {
      this.onRead();
      return store.listParts({ ...body, limit: pageRows });
    });
    await bus.handle(listRepeats, (body) => store.listRepeats(body));
    await bus.handle(findNewestRetry, (body) => store.findNewestRetry(body));
    await bus.handle(changeJob, (body) => store.changeJob(body));
    await bus.handle(cancelJob, async (body) => {
      const reply = await store.cancelJob(body);
      if (reply.outcome === 'cancelled') bus.publish(jobEnded, { job: body.job, state: 'cancelled' });
      return reply;
    });
    await bus.handle(readOutput, (body) => this.#read(body));
    await bus.handle(readOutcomes, async (body) => store.readOutcomes(body).finally(() => this.onRead()));
    await bus.handle(readBlob, (body) => store.readBlob(body));
    await bus.handle(readItems, (body) => store.readItems(body));
    await bus.handle(startSession, async (body) => (this.#checkFault(), store.startSession(body)));
    await bus.handle(redeemTicket, async (body) => (this.#checkFault(), store.redeemTicket(body)));
    await bus.handle(findSession, async (body) => (this.#checkFault(), store.findSession(body)));
    await bus.handle(endSessions, async (body) => (this.#checkFault(), store.endSessions(body)));
    await store.setClusterToken(hashToken('a-token-for-tests'));
    await bus.handle(findToken, async (body) => (this.#checkFault(), store.findToken(body)));
    await bus.handle(createToken, (body) => store.createToken(body));
    await bus.handle(listTokens, (body) => store.listTokens(body));
    await bus.handle(revokeToken, (body) => store.revokeToken(body));
    await bus.handle(readPolicies, async () => ({ texts: this.policies }));
    await bus.handle(currentTerm, async () => (this.#checkFault(), { term: 1, renewedAgoMs: 0 }));
    return this;
  }

  /**
   * Returns a stored job.
   * @throws Error if it does not exist.
   */
  job(id: string): MemoryJob {
    const job = this.jobs.get(id as JobId);
    if (job === undefined) throw new Error(`the fake store has no job ${id}`);
    return job;
  }

  /** Returns the script of a job. */
  readCode(job: MemoryJob): string {
    return Buffer.from(this.#data.blobs.get(job.spec.code) ?? []).toString();
  }

  /** Commits lines as the output rows of the items [from, to). */
  commit(job: MemoryJob, kind: 'map' | 'gather', from: number, lines: readonly string[], to = from + lines.length) {
    const data = Buffer.from(lines.map((line) => `${line}\n`).join(''));
    const seq = [...job.outputs.values()].filter((row) => row.kind === kind && row.from === from).length;
    const row: OutputRow = { kind, bucket: 0, from, to, seq, bytes: data.length };
    job.outputs.set(`${kind} ${from} ${seq}`, { ...row, failed: false, data });
    const part = createPart(kind, from, to, 0);
    job.parts.set(part.part, { ...part, state: 'committed' });
  }

  /**
   * Sets the final state of a job and announces it. With `silently`, the announcement is lost. `result` is the result in the announcement.
   */
  end(job: MemoryJob, state: JobState, options: { failure?: Failure; silently?: boolean; result?: string } = {}): void {
    const { failure, silently = false, result } = options;
    Object.assign(job, { state, failure, finishedAt: toEpochMs(job.createdAt + 5) });
    if (silently) return;
    if (result !== undefined) this.bus.publish(jobResult, { job: job.spec.job, result });
    this.bus.publish(jobEnded, { job: job.spec.job, state });
  }

  #checkFault(): void {
    if (this.fault === undefined) return;
    this.onRefused();
    throw this.fault;
  }

  async #create(request: RequestOf<typeof createJob>, raw: Uint8Array): Promise<ReplyOf<typeof createJob>> {
    this.#checkFault();
    // Each job has its own creation time, which determines the order of lists.
    this.clock.advance(1);
    this.onTouched(request.spec.job);
    const reply = await this.#store.createJob(request, raw);
    return reply.job.sealed && !reply.existed ? this.#replySealed(request.spec.job, reply) : this.#deliverReply(reply);
  }

  /** Replies with the state of the job after `onSealed`, which can end the job. */
  async #replySealed<Reply>(job: JobId, reply: Reply): Promise<Reply> {
    this.onSealed(this.job(job));
    return this.#deliverReply({ ...reply, ...(await this.#store.getJob({ job })) });
  }

  #deliverReply<T>(reply: T): T {
    const isLost = this.answersLost || this.loseNextReply;
    this.loseNextReply = false;
    if (isLost) throw new Fault('STORE_UNAVAILABLE', 'the connection was lost during the commit');
    return reply;
  }

  async #append(request: RequestOf<typeof appendBlock>, raw: Uint8Array): Promise<ReplyOf<typeof appendBlock>> {
    this.#checkFault();
    this.appending.now += 1;
    this.appending.most = Math.max(this.appending.most, this.appending.now);
    const reply = await this.#store.appendBlock(request, raw).finally(() => (this.appending.now -= 1));
    this.onTouched(request.job);
    this.onAppended();
    return reply;
  }

  async #read(request: RequestOf<typeof readOutput>): Promise<TypedReply<ReplyOf<typeof readOutput>>> {
    this.onRead();
    this.#checkFault();
    const { body, raw } = await this.#store.readOutput(request);
    const rows = body.rows.slice(0, pageRows);
    const bytes = rows.reduce((sum, row) => sum + row.bytes, 0);
    return { body: { ...body, rows, more: body.more || rows.length < body.rows.length }, raw: raw.subarray(0, bytes) };
  }
}

/** Returns all stored items of a job as NDJSON. */
export const readInput = ({ blocks }: MemoryJob): string => Buffer.concat(blocks.map(({ data }) => data)).toString();
