import { type InjectionToken, SetMetadata } from '@nestjs/common';
import type { EndedJob } from '../ended-jobs.js';

/** A provider that keeps the cursor of one handler across restarts, for example in your database. */
export interface CursorStore {
  /** Returns the saved cursor. Without one, the handler gets all ended jobs that the cluster knows; return `now` to skip them. */
  load(): string | null | undefined | Promise<string | null | undefined>;
  /** Called after the handler has finished a job. */
  save(cursor: string): unknown;
}

/** The options of {@link OnJobEnded}. */
export interface OnJobEndedOptions {
  /** The class or token of a provider. Without it, the handler gets only the jobs that end while the application runs. */
  readonly cursorStore?: InjectionToken<CursorStore>;
}

/** The key of the metadata that has the options of a handler. @internal */
export const ON_JOB_ENDED = Symbol('OnJobEnded');

/**
 * Calls a method of a provider or a controller for each ended job of the token's user, one job after the other. If the method throws, it is
 * called again with the same job after a pause. Each replica of the application gets each job. The application must import `DasModule`.
 * @example @OnJobEnded({ cursorStore: MailCursor }) async sendMail(job: EndedJob) { … }
 */
export const OnJobEnded = (
  options: OnJobEndedOptions = {},
): (<Handler extends (job: EndedJob) => unknown>(
  target: object,
  key: string,
  descriptor: TypedPropertyDescriptor<Handler>,
) => void) => SetMetadata(ON_JOB_ENDED, options);
