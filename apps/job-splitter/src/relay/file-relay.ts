import {
  type AttemptRef,
  Fault,
  type FilePoll,
  type JobRecord,
  type RelayedRequest,
  filesServed,
  findLiveAttempt,
  getJob,
  isJobEnded,
  jobEnded,
  relayFileRequest,
  workspaceKeyHeader,
} from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { fileQueueLimits } from '../core/file-queue.js';
import { FileChannel, type Outcome } from './file-channel.js';

/** Interval at which requests expire, and minimum time between two announcements of a service (ms). */
const tickMs = 1_000;
/** Interval at which a job is read again, because the announcement of its end can be lost (ms). */
const rereadMs = 10_000;
const servedJobsMax = 4_096;

/** A job whose file service polls at this node. The times are monotonic (ms). */
interface ServedJob {
  readonly workspace: string | undefined;
  readonly channel: FileChannel;
  readonly cancels: readonly Cancel[];
  announcedAt: number;
  polledAt: number;
}

/** Passes the requests of copies to the file services that poll at this node (ADR 83). It neither stores nor logs a request or a reply. */
@Injectable()
export class FileRelay implements OnModuleInit, OnModuleDestroy {
  readonly #served = new Map<JobId, ServedJob>();
  #isStopping = false;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
  ) {}

  /** A program waits for each of thousands of requests, so their handler avoids the pipeline of Nest. */
  async onModuleInit(): Promise<void> {
    await this.bus.handle(
      relayFileRequest,
      async (request, { json }): Promise<Outcome> =>
        (await this.#served.get(request.attempt.job)?.channel.ask(request, json.length)) ?? { outcome: 'again' },
    );
  }

  /** Ends waiting requests before the connections close. Otherwise the shutdown would wait for them. */
  onModuleDestroy(): void {
    this.#isStopping = true;
    for (const job of this.#served.keys()) this.#close(job);
  }

  /**
   * Handles a poll. `workspace` is the hash of the presented key. The body is read only after the key has been accepted.
   * @throws Fault WORKSPACE_KEY_MISSING, SCOPE_MISSING, JOB_ENDED, JOB_NOT_FOUND, SERVICE_UNAVAILABLE; the faults of the store and of `read`.
   */
  async poll(
    job: JobId,
    workspace: string | undefined,
    read: () => Promise<FilePoll>,
    gone?: AbortSignal,
  ): Promise<RelayedRequest[]> {
    const served = this.#served.get(job) ?? this.#open((await this.store.readJob(job)).record, workspace);
    if (served.workspace !== workspace) throw createKeyFault(job);
    served.polledAt = this.clock.monotonic();
    if (served.polledAt - served.announcedAt >= tickMs) {
      served.announcedAt = served.polledAt;
      this.bus.publish(filesServed, { job, node: this.bus.node });
    }
    return served.channel.poll(await read(), gone);
  }

  #open(record: JobRecord, workspace: string | undefined): ServedJob {
    checkService(record, workspace);
    const { job } = record.spec;
    const known = this.#served.get(job);
    if (known !== undefined) return known;
    if (this.#isStopping || this.#served.size >= servedJobsMax)
      throw new Fault('SERVICE_UNAVAILABLE', `${this.bus.node} accepts no further file service`, {
        hint: 'use another node, or try again later',
      });
    const findLiveNode = async (attempt: AttemptRef) => (await this.store.ask(findLiveAttempt, attempt)).body.node;
    const cancels = [
      this.clock.callEvery(tickMs, () => this.#expire(job, served)),
      this.clock.callEvery(rereadMs, () => void this.#closeIfEnded(job)),
      listen(this.bus, jobEnded, ({ belowGeneration }) => belowGeneration ?? this.#close(job), { key: job }),
    ];
    const channel = new FileChannel(this.clock, findLiveNode);
    const served: ServedJob = { workspace, channel, cancels, announcedAt: -Infinity, polledAt: 0 };
    this.#served.set(job, served);
    return served;
  }

  #expire(job: JobId, { channel, polledAt }: ServedJob): void {
    const now = this.clock.monotonic();
    if (now - polledAt >= fileQueueLimits.silenceMs) this.#close(job);
    else channel.expire(now);
  }

  /** After a fault of the store, the next interval reads the job again. */
  async #closeIfEnded(job: JobId): Promise<void> {
    const reply = await this.store.ask(getJob, { job }).catch(() => undefined);
    if (reply !== undefined && (reply.body.job === undefined || isJobEnded(reply.body.job.state))) this.#close(job);
  }

  #close(job: JobId): void {
    const served = this.#served.get(job);
    this.#served.delete(job);
    served?.cancels.forEach((cancel) => cancel());
    served?.channel.close();
  }
}

/** @throws Fault unless the holder of the key with this hash may serve the job now. */
function checkService({ spec: { job, workspace }, state }: JobRecord, id: string | undefined): void {
  if (workspace === undefined || workspace.id !== id) throw createKeyFault(job);
  if (isJobEnded(state)) throw new Fault('JOB_ENDED', `job ${job} has ended, so no node needs its files`);
  if (workspace.mayCopy !== true)
    throw new Fault('SCOPE_MISSING', `no node runs job ${job} on a copy, because it lacked a scope or your trust`, {
      hint: 'submit it with the scope network; with --read or --write, also with the scope folders',
    });
}

const createKeyFault = (job: JobId): Fault =>
  new Fault(
    'WORKSPACE_KEY_MISSING',
    `the request lacks the workspace key of job ${job}, so it cannot serve its files`,
    {
      field: workspaceKeyHeader,
      hint: `on the machine of the submitter, run: das results ${job}`,
    },
  );
