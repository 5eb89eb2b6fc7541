import { Fault, type JobRecord, type Operation, appendBlock, getJob, limits, sealJob } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { TypedReply } from '@das/messaging';
import type { StoreClient } from '@das/store-client';
import { createUploadIdleFault } from '../../body/upload-body.js';
import { apiLimits } from '../../shared/config.js';
import type { Block, InputBlocks } from '../block-builder.js';
import type { JobCreatorService, NewJob } from '../job-creator.service.js';
import { sha256Hex } from '../code/scripts.service.js';
import { checkKeyHolder } from '../idempotency-key.js';

/** Time for which a running upload waits for an unavailable store (ms). */
const uploadTimeoutMs = apiLimits.storeAwayMaxMs;

/**
 * An earlier job with the same idempotency key. The upload is accepted if its complete body is the same as the body of that job. Otherwise
 * it is rejected.
 */
interface Earlier {
  readonly job: JobRecord;
  readonly digest: string | undefined;
}

/**
 * One running upload. The job is created when a second block is complete or the input ends. So if the input has only one block, a single
 * transaction creates the job and stores the block.
 * If the submission has a key (`Idempotency-Key`), the job is created after a short time at the latest. This reserves the key while the
 * rest of the input arrives.
 * An upload needs memory for three blocks: one that is being sent, one that waits, and one that is being filled.
 */
export class Upload {
  #first: Block | undefined;
  #last: { readonly block: Block; readonly sentMs: number } | undefined;
  #items: number;
  #sent: Promise<void> = Promise.resolve();
  /**
   * The request that creates the job. Set when the request is sent. From then on, the job may exist, so it must be abandoned if the upload
   * fails.
   */
  #creating: Promise<void> | undefined;
  #createdMs = 0;
  #refused = false;
  #earlier: Earlier | undefined;
  readonly #unschedule: Cancel;

  constructor(
    private readonly store: StoreClient,
    private readonly clock: Clock,
    private readonly creation: JobCreatorService,
    private readonly job: NewJob,
  ) {
    this.#items = job.items ?? 0;
    const reserve = (): void => void this.#create();
    this.#unschedule = job.keyed === undefined ? () => undefined : clock.callAfter(apiLimits.keyReserveMs, reserve);
  }

  /**
   * Creates the job with its items. If the submission has an Idempotency-Key, the result can be an earlier job with the same key and the
   * same body. `blocks` must yield an empty list when data arrives that completes no block. Otherwise the store would delete a slow upload.
   * @throws any error of `blocks`, and the store's faults. The job is then abandoned, before the leader has seen it.
   */
  async run(blocks: InputBlocks): Promise<JobRecord> {
    try {
      for await (const complete of blocks) {
        for (const block of complete) await this.#add(block);
        await this.#keepAlive();
      }
      return await this.#finish();
    } catch (error) {
      if (this.#creating !== undefined) await this.creation.abandon(this.job, getErrorMessage(error));
      throw error;
    } finally {
      this.#unschedule();
    }
  }

  async #add(block: Block): Promise<void> {
    this.#items = block.to;
    this.job.keyed?.addItems(block.bytes);
    if (this.#creating === undefined && this.#first === undefined) {
      this.#first = block;
      return;
    }
    await this.#create();
    await this.#sendFirst();
    await this.#send(block);
  }

  /**
   * Keeps the upload alive. Call it when data has arrived, even if the data completes no block. If nothing was sent to the store for
   * `limits.uploadTouchMs`, sends the last block again, or creates the job again if there is no block. Otherwise the store would consider
   * the upload abandoned and delete it.
   */
  async #keepAlive(): Promise<void> {
    if (this.#refused) await this.#creating;
    if (this.#creating === undefined) return;
    if (this.#first !== undefined) {
      await this.#creating;
      return this.#sendFirst();
    }
    const heardMs = this.#last?.sentMs ?? this.#createdMs;
    if (this.#earlier !== undefined || this.clock.monotonic() - heardMs < limits.uploadTouchMs) return;
    if (this.#last !== undefined) return this.#send(this.#last.block);
    await this.#creating;
    this.#creating = undefined;
    await this.#create();
  }

  async #finish(): Promise<JobRecord> {
    this.#unschedule();
    if (this.#creating === undefined && this.job.prepare === undefined) return this.#createWhole();
    await this.#create();
    await this.#sendFirst();
    await this.#sent;
    if (this.#earlier !== undefined) return this.#findSameJob(this.#earlier);
    await this.job.prepare?.(this.#items);
    return this.store.retry(uploadTimeoutMs, () => this.#seal());
  }

  async #seal(): Promise<JobRecord> {
    const digest = this.job.keyed?.getKey().digest;
    const request = { job: this.job.spec.job, generation: 1, items: this.#items, ...(digest && { digest }) };
    const { outcome, job } = (await this.#ask(sealJob, request)).body;
    // This request may be a retry after a lost reply. The job may then have run and ended already. In this case, the upload was successful.
    if (job === undefined || (outcome === 'jobEnded' && !hasRunToItsEnd(job))) throw createEndedFault();
    return job;
  }

  #createWhole(): Promise<JobRecord> {
    const block = this.#first;
    if (block === undefined) return this.creation.create(this.job, { items: 0 });
    return this.creation.create(this.job, { items: block.to, ...describeBlock(block) }, block.bytes);
  }

  #create(): Promise<void> {
    if (this.#creating !== undefined) return this.#creating;
    this.#createdMs = this.clock.monotonic();
    this.#creating = this.creation.beginUpload(this.job).then(({ job, key: held }) => {
      if (held !== undefined) this.#earlier = { job, digest: held.digest };
    });
    // `add` and `finish` await this promise and throw its error. `#refused` makes `keepAlive` throw the error earlier, when more data arrives.
    this.#creating.catch(() => (this.#refused = true));
    return this.#creating;
  }

  /** Returns the earlier job if it has the same body as this upload. Nothing is stored. */
  async #findSameJob({ job: held, digest }: Earlier): Promise<JobRecord> {
    const { job = held } = (await this.store.ask(getJob, { job: held.spec.job })).body;
    checkKeyHolder(job, this.job.keyed?.getKey().digest === digest);
    return job;
  }

  async #sendFirst(): Promise<void> {
    const block = this.#first;
    this.#first = undefined;
    if (block !== undefined) await this.#send(block);
  }

  /**
   * Waits until the previous block is stored, and then starts to store this block. This slows down a client that sends faster than the
   * store can save. Does not wait for this block, so that the next block can be prepared.
   */
  async #send(block: Block): Promise<void> {
    if (this.#earlier !== undefined) return;
    await this.#sent;
    this.#last = { block, sentMs: this.clock.monotonic() };
    this.#sent = this.#append(block);
    // The next call of `#send`, or `finish`, awaits this promise and throws its error. Without this handler, an earlier failure would count
    // as an unhandled rejection.
    this.#sent.catch(() => undefined);
  }

  async #append(block: Block): Promise<void> {
    const request = { job: this.job.spec.job, generation: 1, ...describeBlock(block) };
    const asked = this.store.retry(uploadTimeoutMs, () => this.#ask(appendBlock, request, block.bytes));
    const { outcome } = (await asked).body;
    if (outcome !== 'stored' && outcome !== 'same') throw createEndedFault();
  }

  /**
   * Sends a request for the job that this upload created. If the store does not find the job, it has deleted the job, because the upload
   * was idle for too long.
   */
  async #ask<Q, R>(operation: Operation<Q, R>, body: Q, raw?: Uint8Array): Promise<TypedReply<R>> {
    try {
      return await this.store.ask(operation, body, raw);
    } catch (error) {
      throw error instanceof Fault && error.code === 'JOB_NOT_FOUND' ? createUploadIdleFault() : error;
    }
  }
}

/** Returns the fields with which a request describes its raw bytes. */
const describeBlock = ({ no, from, to, bytes, objects }: Block) => ({
  block: { no, from, to, digest: sha256Hex(bytes) },
  ...(objects && { objects: [...objects] }),
});
const hasRunToItsEnd = ({ sealed, state }: JobRecord): boolean => sealed && state !== 'cancelled';

const createEndedFault = (): Fault => new Fault('JOB_ENDED', 'the job ended while its input was being uploaded');
