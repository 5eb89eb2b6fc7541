import { SetMetadata } from '@nestjs/common';
import type { EndedJobView } from '../ended-jobs.js';

/** The options of {@link OnJobEnded}. */
export interface OnJobEndedOptions {
  /**
   * The name of a consumer group: 1 to 128 letters, digits, `.`, `_`, `:` or `-`. The cluster stores its position, and one replica at a time
   * handles its jobs, including those that ended while no replica ran. Without it, each replica gets the jobs that end while it runs.
   */
  readonly group?: string;
  /** The method gets only the jobs with exactly this name. Default: all jobs. */
  readonly name?: string;
}

/** The key of the metadata that has the options of a handler. @internal */
export const ON_JOB_ENDED = Symbol('OnJobEnded');

/**
 * Calls a method of a provider or a controller for each ended job of the token's user, one job after the other. If the method throws, it is
 * called again with the same job after a pause. After a crash, a group can get a job again. The application must import `DasModule`.
 * @example @OnJobEnded({ group: 'mailer', name: 'import' }) async sendMail(job: EndedJobView) { … }
 */
export const OnJobEnded = (
  options: OnJobEndedOptions = {},
): (<Handler extends (job: EndedJobView) => unknown>(
  target: object,
  key: string,
  descriptor: TypedPropertyDescriptor<Handler>,
) => void) => SetMetadata(ON_JOB_ENDED, options);
