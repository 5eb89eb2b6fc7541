import { isUtf8 } from 'node:buffer';
import { Inject, Injectable } from '@nestjs/common';
import {
  type JobRecord,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  abandonJob,
  type appendBlock,
  assignParts,
  countFreeSlots,
  createJob,
  fitsAnySlot,
  getHostSlots,
  limits,
} from '@das/contracts';
import { type NodeId, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, LOGGER, type Logger, NODE_ID } from '@das/platform';
import { toFirstAssignment } from '@das/scheduler';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../shared/config.js';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { type KeyedBody, createKeyInUseFault, createKeyReusedFault } from './idempotency-key.js';

/** A job about to be created. */
export interface NewJob {
  readonly spec: JobSpec;
  readonly codeText: string;
  /** The objects that the submission names, except for its input files. */
  readonly objects?: readonly string[];
  /** Set if the submission has an Idempotency-Key. */
  readonly keyed?: KeyedBody | undefined;
  /** The number of items, if they are not uploaded. */
  readonly items?: number | undefined;
  /** Runs when all items of an upload are stored, before the job starts. It gets their number. */
  readonly prepare?: ((items: number) => Promise<void>) | undefined;
}

type Create = RequestOf<typeof createJob>;
type Created = ReplyOf<typeof createJob>;

/**
 * Maximum number of interrupted uploads that one submission abandons to get their key. If the key is still in use after that, other clients
 * are submitting with the same key, and this submission is rejected.
 */
const takeoversMax = 2;
/** Timeout for the request for the free slots of this node (ms). If there is no reply, the node counts as busy. */
const slotsTimeoutMs = 250;

/**
 * Creates jobs in the store. Only the store decides which job owns an idempotency key, so concurrent submissions on several nodes are safe.
 * After a temporary fault, the request is repeated. Reading the job is not enough: a job that can be read may still be missing
 * on the standby of the database, and a failover would then lose it.
 */
@Injectable()
export class JobCreatorService {
  /** Number of jobs that are being created and that this node may run itself. Each of these jobs needs its own free slot. */
  #startingHere = 0;

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly store: StoreClient,
    private readonly running: RunningUploadsService,
  ) {}

  /**
   * Creates a job in one transaction, or returns the earlier job that has the same idempotency key. `input.items` is undefined if `split`
   * will produce the items. `lines` contains the items of `input.block`.
   * @throws Fault IDEMPOTENCY_KEY_REUSED or IDEMPOTENCY_KEY_IN_USE, without creating a job; the store's faults.
   */
  async create(
    job: NewJob,
    input: Pick<Create, 'items' | 'block' | 'objects'>,
    lines?: Uint8Array,
  ): Promise<JobRecord> {
    const more = { ...input, key: job.keyed?.getKey() };
    return (await this.store.retry(apiLimits.storeTimeoutMs, () => this.#storeUnderKey(job, more, lines))).job;
  }

  /** Stores a job whose items are still being uploaded. It starts when it is sealed. @throws the faults of {@link create}. */
  beginUpload(job: NewJob): Promise<Created> {
    const known = job.items !== undefined && { items: job.items, awaitsSeal: true };
    return this.store.retry(apiLimits.storeAwayMaxMs, () =>
      this.#storeUnderKey(job, { ...known, key: job.keyed?.getPartialKey() }),
    );
  }

  /** Stores the job. If its idempotency key belongs to an unfinished upload whose node has stopped, abandons that upload to free the key. */
  async #storeUnderKey(job: NewJob, more: Omit<Create, 'spec' | 'codeText'>, lines?: Uint8Array): Promise<Created> {
    const { spec, codeText } = job;
    const all = [...(job.objects ?? []), ...(more.objects ?? [])];
    const objects = all.length === 0 ? {} : { objects: all };
    for (let takeovers = 0; ; takeovers++) {
      const body = await this.#storeAndStart({ spec, codeText, ...more, ...objects }, lines);
      const held = body.job.spec;
      if (body.key?.verdict === 'different') throw createKeyReusedFault(held.job);
      if (body.key?.verdict !== 'uploading') return body;
      if (takeovers >= takeoversMax || !(await this.running.isOrphaned(body.job)))
        throw createKeyInUseFault(held.job, held.contact);
      await this.abandon(body.job, `${held.contact} has stopped uploading the job`);
    }
  }

  /** Abandons an upload. Errors are only logged, because the store deletes idle uploads. */
  async abandon({ spec: { job } }: Pick<JobRecord, 'spec'>, reason: string): Promise<void> {
    const asked = this.store.ask(abandonJob, { job, reason: reason.slice(0, 1_000) });
    await asked.catch((error: unknown) =>
      this.log.warn(
        { job, error: getErrorMessage(error) },
        'a failed upload could not be deleted; the store deletes it later',
      ),
    );
  }

  /**
   * If a job has only one part and this node has a free slot, the transaction that stores the job also assigns the part to this node. This
   * saves a transaction and two messages. The leader learns of the attempt when the store announces the job, and watches it like any other.
   */
  async #storeAndStart(request: Create, items?: Uint8Array): Promise<Created> {
    const store = async (startOn?: NodeId) => (await this.store.ask(createJob, { ...request, startOn }, items)).body;
    return canStartHere(request) ? this.startHere({}, items, store) : store();
  }

  /**
   * Calls `store` with the name of this node if the node has a free slot. If the store then assigns a part, sends the assignment.
   * `slots` says which slots count, and `items` contains the items of the part.
   */
  async startHere<Reply extends Pick<ReplyOf<typeof appendBlock>, 'job' | 'started'>>(
    slots: RequestOf<typeof countFreeSlots>,
    items: Uint8Array | undefined,
    store: (startOn?: NodeId) => Promise<Reply>,
  ): Promise<Reply> {
    const place = (this.#startingHere += 1);
    try {
      const reply = await store(place <= (await this.#countFreeSlots(slots)) ? this.node : undefined);
      const { job, started } = reply;
      if (job !== undefined && started !== undefined && started.term > 0) void this.#assign(job, started, items);
      return reply;
    } finally {
      this.#startingHere -= 1;
    }
  }

  async #countFreeSlots(slots: RequestOf<typeof countFreeSlots>): Promise<number> {
    const asked = this.bus.request(countFreeSlots, slots, { node: this.node, timeoutMs: slotsTimeoutMs, once: true });
    return asked.then(
      ({ body }) => body.free,
      () => 0,
    );
  }

  /**
   * Sends the assignment. If the message is lost, the next heartbeats of the node do not list the attempt, and the leader sends the
   * assignment again.
   */
  async #assign(
    job: Created['job'],
    { term, part }: NonNullable<Created['started']>,
    items?: Uint8Array,
  ): Promise<void> {
    const leaderRef = { term, leader: this.node, writeSeq: 0 };
    const request = { leaderRef, spec: job.spec, assignments: [toFirstAssignment(job, part, toShortText(items))] };
    try {
      await this.bus.request(assignParts, request, { node: this.node });
    } catch (error) {
      this.log.warn(
        { job: job.spec.job, error: getErrorMessage(error) },
        'the leader starts this job, because its node did not reply',
      );
    }
  }
}

/**
 * Returns whether the job has only one part, which any free slot may run. A command that runs once is always assigned by the leader, because the
 * leader decides how the job ends if the node is lost.
 */
function canStartHere({ spec, items }: Create): boolean {
  const { input, options, retry, command, workspace, contact } = spec;
  if (options.placement !== undefined || retry !== undefined || command?.once === true) return false;
  if (!fitsAnySlot(options) || getHostSlots(options, contact) === 0) return false;
  // Another machine probably needs remote execution. It could return the part before the leader knows the job, which costs seconds.
  if (workspace?.mayRunRemotely === true && workspace.ownNodes?.includes(contact) !== true) return false;
  return input.kind === 'none' || (items === 1 && input.kind !== 'split');
}

const toShortText = (lines: Uint8Array | undefined): string | undefined =>
  lines !== undefined && lines.length > 0 && lines.length <= limits.inlineCharsMax && isUtf8(lines)
    ? Buffer.from(lines).toString()
    : undefined;
