import { Inject, Injectable } from '@nestjs/common';
import type { JobRecord } from '@das/contracts';
import { getErrorMessage, type Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import type { Block } from './block-builder.js';
import { JobCreatorService, type NewJob } from '../job-creator.service.js';
import { RunningUploadsService } from './running-uploads.service.js';
import { Upload } from './upload.js';

/** Blocks in order, as they are completed. */
export type InputBlocks = AsyncIterable<readonly Block[]> | Iterable<readonly Block[]>;

/**
 * Stores the input of new jobs. Each upload needs memory for three blocks: one that is being sent, one that waits, and one that is being
 * filled.
 */
@Injectable()
export class UploadsService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly store: StoreClient,
    private readonly creation: JobCreatorService,
    private readonly running: RunningUploadsService,
  ) {}

  /**
   * Creates a job with its items. If the items fit into one block, a single transaction creates the job. Otherwise the blocks are stored
   * one after the other, and then the job is sealed. If the submission has an Idempotency-Key, the result can be an earlier job with the
   * same key and the same body.
   * `blocks` must yield an empty list when data arrives that completes no block. Otherwise the store would delete a slow upload.
   * @throws any error of `blocks`, and the store's faults. The job is then abandoned, before the leader has seen it.
   */
  upload(job: NewJob, blocks: InputBlocks): Promise<JobRecord> {
    return this.running.runUpload(job.spec.job, async () => {
      const upload = new Upload(this.store, this.clock, this.creation, job);
      try {
        for await (const complete of blocks) {
          for (const block of complete) await upload.add(block);
          await upload.keepAlive();
        }
        return await upload.finish();
      } catch (error) {
        if (upload.created) await this.creation.abandon(job, getErrorMessage(error));
        throw error;
      } finally {
        upload.close();
      }
    });
  }
}
