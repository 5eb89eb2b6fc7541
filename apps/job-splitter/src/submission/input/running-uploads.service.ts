import { Inject, Injectable } from '@nestjs/common';
import { Fault, type JobRecord, jobsUploading } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import { NODE_ID, BUS } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import { apiLimits } from '../../shared/config.js';

/** Records which uploads this node is receiving, and asks other nodes about their uploads. */
@Injectable()
export class RunningUploadsService {
  readonly #here = new Set<JobId>();

  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {}

  /** Runs `upload` and registers it as the upload of the job on this node. */
  async runUpload<T>(job: JobId, upload: () => Promise<T>): Promise<T> {
    this.#here.add(job);
    try {
      return await upload();
    } finally {
      this.#here.delete(job);
    }
  }

  has(job: JobId): boolean {
    return this.#here.has(job);
  }

  /**
   * Returns true if no node is receiving the upload of a job. This happens in two cases: the contact node was restarted and has forgotten
   * the upload, or it is disconnected from NATS and cannot reach the store. If the contact node only replies slowly, the upload counts as
   * running.
   */
  async isOrphaned({ spec: { job, contact } }: JobRecord): Promise<boolean> {
    if (contact === this.node) return !this.has(job);
    const options = { node: contact, timeoutMs: apiLimits.uploadingTimeoutMs };
    try {
      return !(await this.bus.request(jobsUploading, { job }, options)).body.uploading;
    } catch (error) {
      return error instanceof Fault && error.code === 'SERVICE_UNAVAILABLE';
    }
  }
}
