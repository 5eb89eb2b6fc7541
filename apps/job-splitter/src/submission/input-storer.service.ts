import { Injectable, Inject } from '@nestjs/common';
import { Fault, type JobRecord, noteLimits } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import type { CheckedSubmission } from './checked-submission.js';
import { takeItems } from './cut-blocks.js';
import { JobCreatorService, type NewJob } from './job-creator.service.js';
import { ReuserService } from './reuse/reuser.service.js';
import { SeriesPlannerService } from './workspace/series/series-planner.service.js';
import type { SubmitOptions } from './submit-options.js';
import { WorkerPrewarmerService } from './worker-prewarmer.service.js';
import type { InputBlocks } from './block-builder.js';
import { RunningUploadsService } from './input/running-uploads.service.js';
import { Upload } from './input/upload.js';

/** The last step of a submission: stores the job with its input, and with the results that it keeps from earlier jobs. */
@Injectable()
export class InputStorerService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly storeClient: StoreClient,
    private readonly creator: JobCreatorService,
    private readonly running: RunningUploadsService,
    private readonly reuser: ReuserService,
    private readonly seriesPlanner: SeriesPlannerService,
    private readonly prewarmer: WorkerPrewarmerService,
  ) {}

  /**
   * Returns the stored job, or the job that was submitted earlier with the same key.
   * @throws Fault with a 4xx status if an item is invalid; the faults of the store. No job runs then.
   */
  async store(
    job: NewJob,
    allBlocks: InputBlocks | undefined,
    { sample, series }: CheckedSubmission,
    { upload, caller }: SubmitOptions,
  ): Promise<JobRecord> {
    const blocks = allBlocks && (sample === undefined ? allBlocks : takeItems(allBlocks, sample));
    if (blocks === undefined && upload !== undefined)
      throw new Fault('INPUT_UNEXPECTED', 'the part `input` was sent, but the job does not take uploaded items', {
        field: 'input',
      });
    // The nodes can start their workers while the items are still being uploaded or made.
    if (job.spec.input.kind === 'split' || upload !== undefined) this.prewarmer.announce(job.spec);
    if (series === undefined) return this.create(await this.reuser.plan(job), blocks);
    return this.seriesPlanner.submit({ job, blocks, series, caller }, (...planned) => this.create(...planned));
  }

  private create(planned: NewJob, blocks: InputBlocks | undefined): Promise<JobRecord> {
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
