import { Inject, Injectable } from '@nestjs/common';
import { type JobRecord, type JobSpec, type ReplyOf, type RequestOf, abandonJob, type createJob } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { LOGGER, type Logger } from '@das/platform';
import { JobStoreClient } from '../job-store-client.js';
import { LocalStart } from './local-start.js';
import { RunningUploads } from './input/running-uploads.js';
import { type KeyedBody, createKeyInUseFault, createKeyReusedFault } from './submission-key.js';

/** A job about to be created. */
export interface NewJob {
  readonly spec: JobSpec;
  readonly codeText: string;
  /** The objects that the submission names, except for its input files. */
  readonly objects?: readonly string[];
  /** Set if the submission has an Idempotency-Key. */
  readonly keyed?: KeyedBody | undefined;
}

type Create = RequestOf<typeof createJob>;
type Created = ReplyOf<typeof createJob>;

/**
 * Maximum number of interrupted uploads that one submission abandons to get their key. If the key is still in use after that, other clients
 * are submitting with the same key, and this submission is rejected.
 */
const takeoversMax = 2;

/**
 * Creates jobs in the store. Only the store decides which job owns a submission key, so concurrent submissions on several nodes are safe.
 * After a temporary fault, the caller must repeat the request. It must not read the job instead: a job that can be read may still be missing
 * on the standby of the database, and a failover would then lose it.
 */
@Injectable()
export class JobCreator {
  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    private readonly store: JobStoreClient,
    private readonly running: RunningUploads,
    private readonly localStart: LocalStart,
  ) {}

  /**
   * Creates a job, or returns the earlier job that has the same submission key. If this key belongs to an unfinished upload whose node has
   * stopped, abandons that upload, which frees the key.
   * @throws Fault IDEMPOTENCY_KEY_REUSED or IDEMPOTENCY_KEY_IN_USE, without creating a job; the store's faults.
   */
  async create(
    job: NewJob,
    more: Pick<Create, 'items' | 'block' | 'key' | 'objects'>,
    raw?: Uint8Array,
  ): Promise<Created> {
    const { spec, codeText } = job;
    const all = [...(job.objects ?? []), ...(more.objects ?? [])];
    const objects = all.length === 0 ? {} : { objects: all };
    for (let takeovers = 0; ; takeovers++) {
      const body = await this.localStart.create({ spec, codeText, ...more, ...objects }, raw);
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
}
