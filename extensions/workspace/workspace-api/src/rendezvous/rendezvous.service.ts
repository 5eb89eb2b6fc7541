import { RestAddressService } from '@das/app-job-splitter/extension';
import {
  Fault,
  type FilePoll,
  type FilePollReply,
  type JobAttempt,
  type JobRecord,
  type ReplyOf,
  type RequestOf,
  filesServed,
  findLiveAttempt,
  findLiveAttempts,
  getJob,
  isJobEnded,
  jobEnded,
  openFileStream,
  workspaceKeyHeader,
} from '@das/contracts';
import type { Cancel, Clock, JobId, NodeId } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { ServedJob } from './served-job.js';
import { StreamGateService } from './stream-gate.service.js';

/** Interval at which a job is read again, because the announcement of its end can be lost (ms). */
const rereadMs = 10_000;
const servedJobsMax = 4_096;

type Outcome = ReplyOf<typeof openFileStream>;

/** Gives the nodes of a job streams to the file service that polls at this node (ADR 27). */
@Injectable()
export class RendezvousService implements OnModuleInit, OnModuleDestroy {
  readonly #jobs = new Map<JobId, { readonly served: ServedJob; readonly cancels: readonly Cancel[] }>();
  #isStopping = false;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
    private readonly gate: StreamGateService,
    private readonly address: RestAddressService,
  ) {}

  async onModuleInit(): Promise<void> {
    await this.bus.handle(openFileStream, (request) => this.#answerNode(request));
  }

  /** Ends polls and streams before the server closes. Otherwise the shutdown would wait for them. */
  onModuleDestroy(): void {
    this.#isStopping = true;
    for (const job of this.#jobs.keys()) this.#close(job);
  }

  /**
   * Handles a poll. `workspace` is the hash of the presented key. `gone` aborts when the service disconnects.
   * @throws Fault WORKSPACE_KEY_MISSING, SCOPE_MISSING, JOB_ENDED, JOB_NOT_FOUND, SERVICE_UNAVAILABLE; the faults of the store.
   */
  async poll(job: JobId, workspace: string | undefined, body: FilePoll, gone?: AbortSignal): Promise<FilePollReply> {
    const served = this.#jobs.get(job)?.served ?? this.#open((await this.store.readJob(job)).record, workspace);
    if (served.workspace !== workspace) throw createKeyFault(job);
    const polling = served.poll(body, gone);
    this.bus.publish(filesServed, { job, node: this.bus.node });
    return polling;
  }

  /** Returns the node of each attempt that may use the files of its job. @throws the faults of the store. */
  async findLiveNodes(job: JobId, attempts: JobAttempt[]): Promise<ReplyOf<typeof findLiveAttempts>> {
    return (await this.store.ask(findLiveAttempts, { job, attempts })).body;
  }

  async #answerNode({ node, attempt, publicKey }: RequestOf<typeof openFileStream>): Promise<Outcome> {
    if (!this.#jobs.has(attempt.job)) return { outcome: 'again' };
    if ((await this.store.ask(findLiveAttempt, attempt)).body.node !== node) return { outcome: 'staleAttempt' };
    const served = this.#jobs.get(attempt.job)?.served;
    if (served === undefined) return { outcome: 'again' };
    if (publicKey !== undefined) return this.#offer(served, node, publicKey);
    served.streams.get(node)?.extend();
    return { outcome: 'extended' };
  }

  #offer(served: ServedJob, node: NodeId, nodeKey: string): Outcome {
    const { publicKey, refusal } = served.service;
    const { url } = this.address;
    if (served.isSilent || url === undefined) return { outcome: 'again' };
    if (refusal !== undefined) return { outcome: 'refused', refusal };
    if (publicKey === undefined) return { outcome: 'again' };
    served.streams.get(node)?.close();
    const { junction, targets } = this.gate.createJunction(() => served.streams.delete(node));
    served.streams.set(node, junction);
    served.announce({ node, target: targets[0]!, publicKey: nodeKey });
    return { outcome: 'offered', url, target: targets[1]!, publicKey };
  }

  #open(record: JobRecord, workspace: string | undefined): ServedJob {
    checkService(record, workspace);
    const { job } = record.spec;
    const known = this.#jobs.get(job);
    if (known !== undefined) return known.served;
    if (this.#isStopping || this.#jobs.size >= servedJobsMax)
      throw new Fault('SERVICE_UNAVAILABLE', `${this.bus.node} accepts no further file service`, {
        hint: 'use another node, or try again later',
      });
    const served = new ServedJob(this.clock, workspace);
    const cancels = [
      this.clock.callEvery(rereadMs, () => void this.#closeIfNeedless(job, served)),
      listen(this.bus, jobEnded, ({ belowGeneration }) => belowGeneration ?? this.#close(job), { key: job }),
    ];
    this.#jobs.set(job, { served, cancels });
    return served;
  }

  /** After a fault of the store, the next interval reads the job again. */
  async #closeIfNeedless(job: JobId, served: ServedJob): Promise<void> {
    if (served.isSilent && served.streams.size === 0) return this.#close(job);
    const reply = await this.store.ask(getJob, { job }).catch(() => undefined);
    if (reply !== undefined && (reply.body.job === undefined || isJobEnded(reply.body.job.state))) this.#close(job);
  }

  #close(job: JobId): void {
    const known = this.#jobs.get(job);
    this.#jobs.delete(job);
    known?.cancels.forEach((cancel) => cancel());
    known?.served.close();
  }
}

/** @throws Fault unless the holder of the key with this hash may serve the job now. */
function checkService({ spec: { job, workspace }, state }: JobRecord, id: string | undefined): void {
  if (workspace === undefined || workspace.id !== id) throw createKeyFault(job);
  if (isJobEnded(state)) throw new Fault('JOB_ENDED', `job ${job} has ended, so no node needs its files`);
  if (workspace.mayRunRemotely !== true)
    throw new Fault('SCOPE_MISSING', `no node runs job ${job} remotely, because it lacked a scope or your trust`, {
      hint: 'submit it with the scope network; with --read or --write, also with the scope folders',
    });
}

const createKeyFault = (job: JobId): Fault =>
  new Fault(
    'WORKSPACE_KEY_MISSING',
    `the request lacks the workspace key of job ${job}, so it cannot serve its files`,
    {
      field: workspaceKeyHeader,
      hint: `on the machine of the submitter, run: das job resume ${job}`,
    },
  );
