import { Inject, Injectable } from '@nestjs/common';
import {
  type JobRecord,
  type JobSpec,
  type ReplyOf,
  type RequestOf,
  abandonJob,
  createJob,
  findPlace,
} from '@das/contracts';
import { type NodeId, getErrorMessage } from '@das/kernel';
import { LOGGER, type Logger } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../shared/config.js';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { type KeyedBody, checkKeyHolder, createKeyInUseFault } from './idempotency-key.js';
import { LocalStarterService, canStartHere } from './local-starter.service.js';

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

/**
 * Creates jobs in the store. Only the store decides which job owns an idempotency key, so concurrent submissions on several nodes are safe.
 * After a temporary fault, the request is repeated. Reading the job is not enough: a job that can be read may still be missing
 * on the standby of the database, and a failover would then lose it.
 */
@Injectable()
export class JobCreatorService {
  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    private readonly store: StoreClient,
    private readonly running: RunningUploadsService,
    private readonly starter: LocalStarterService,
  ) {}

  /**
   * Creates a job in one transaction, or returns the earlier job that has the same idempotency key. `input.items` is undefined if `split`
   * will produce the items. `lines` contains the items of `input.block`.
   * @throws Fault IDEMPOTENCY_KEY_REUSED, IDEMPOTENCY_KEY_CANCELLED or IDEMPOTENCY_KEY_IN_USE, without creating a job; the store's faults.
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
    const request = { spec, codeText, ...more, ...(all.length > 0 && { objects: all }) };
    const store = async (startOn?: NodeId) => (await this.store.ask(createJob, { ...request, startOn }, lines)).body;
    const slots = { place: findPlace({ spec, sealed: true, items: 1 }) };
    for (let takeovers = 0; ; takeovers++) {
      const body = await (canStartHere(request) ? this.starter.startHere(slots, lines, store) : store());
      const held = body.job.spec;
      if (body.key === undefined) return body;
      checkKeyHolder(body.job, body.key.verdict !== 'different');
      if (body.key.verdict !== 'uploading') return body;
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
}
