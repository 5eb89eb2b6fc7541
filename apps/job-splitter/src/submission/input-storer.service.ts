import { Injectable, Inject } from '@nestjs/common';
import { type JobRecord, noteLimits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { JobCreatorService, type NewJob } from './job-creator.service.js';
import type { InputBlocks } from './block-builder.js';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { Upload } from './input/upload.js';

/** The last step of a submission: stores the job with its input. */
@Injectable()
export class InputStorerService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly storeClient: StoreClient,
    private readonly creator: JobCreatorService,
    private readonly running: RunningUploadsService,
  ) {}

  /**
   * Returns the stored job, or the job that was submitted earlier with the same key.
   * @throws Fault with a 4xx status if an item is invalid; the faults of the store. No job runs then.
   */
  store(planned: NewJob, blocks: InputBlocks | undefined): Promise<JobRecord> {
    const job = { ...planned, spec: { ...planned.spec, notes: limitNotes(planned.spec.notes ?? []) } };
    if (blocks === undefined && job.prepare === undefined) return this.creator.create(job, { items: job.items });
    const upload = new Upload(this.storeClient, this.clock, this.creator, job);
    return this.running.runUpload(job.spec.job, () => upload.run(blocks ?? []));
  }
}

/** Returns the notes within their limits. Returns undefined for an empty list. */
function limitNotes(notes: readonly string[]): string[] | undefined {
  const kept = noteLimits.count - 1;
  const shown =
    notes.length > noteLimits.count
      ? [...notes.slice(0, kept), `${notes.length - kept} more notes are omitted`]
      : notes;
  return notes.length === 0 ? undefined : shown.map((note) => note.slice(0, noteLimits.chars));
}
