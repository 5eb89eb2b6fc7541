import { SetMetadata } from '@nestjs/common';
import type { EndedJobView } from '../ended-jobs.js';
import type { JobMethod } from './jobs.js';

interface GroupOptions {
  /**
   * The name of a consumer group: 1 to 128 letters, digits, `.`, `_`, `:` or `-`. The cluster stores its position, and one replica at a time
   * handles its jobs, including those that ended while no replica ran.
   */
  readonly group: string;
  readonly everyReplica?: never;
}

interface EveryReplicaOptions {
  /** Each replica gets the jobs that end while it runs. This suits the state of one process, such as a cache. */
  readonly everyReplica: true;
  readonly group?: never;
}

interface NameFilter {
  /** The handler gets only the jobs with exactly this name, which is their option `name`. Default: all jobs. */
  readonly name?: string;
  readonly provider?: never;
  readonly method?: never;
}

interface MethodFilter<Provider> {
  /** The handler gets only the jobs that call `method` of this provider, whatever their names are. */
  readonly provider: abstract new (...args: never[]) => Provider;
  readonly method: JobMethod<Provider>;
  readonly name?: never;
}

/** The options of {@link OnJobEnded}. They need either `group` or `everyReplica`. A group cannot change which jobs it gets. */
export type OnJobEndedOptions<Provider = Record<string, (item: never) => unknown>> = (
  | GroupOptions
  | EveryReplicaOptions
) &
  (NameFilter | MethodFilter<Provider>);

/** The key of the metadata that has the options of a handler. They are in a field, because JavaScript can omit them. @internal */
export const ON_JOB_ENDED = Symbol('OnJobEnded');

/**
 * Calls a method of a provider or a controller for each ended job of the token's user, one job after the other. If the method throws, it is
 * called again with the same job after a pause. After five tries, a group sets the job aside and delivers it again later, and
 * `everyReplica` skips it. After a crash, a group can get a job again. The application must import `DasModule`.
 * @example @OnJobEnded({ group: 'mailer', provider: Rows, method: 'save' }) async sendMail(job: EndedJobView) { … }
 */
export const OnJobEnded = <Provider>(
  options: OnJobEndedOptions<Provider>,
): (<Handler extends (job: EndedJobView) => unknown>(
  target: object,
  key: string,
  descriptor: TypedPropertyDescriptor<Handler>,
) => void) => SetMetadata(ON_JOB_ENDED, { options });
