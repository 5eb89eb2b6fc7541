import { ManifestFolder } from '@das/local-workspaces';
import { findLateReplay } from '@das/file-service';
import type { Context } from '../context.js';
import { UsageError } from '../core/parse.js';

/** The files of a folder have changed after the shell has expanded the line of a job. */
export class LateChangeError extends UsageError {}

/**
 * Must be called before a job with new items is submitted. `since` is the time at which they were chosen (ms since 1970).
 * @throws LateChangeError; file system errors.
 */
export async function checkLateChanges(
  { io, clock }: Pick<Context, 'io' | 'clock'>,
  folder = io.cwd,
  since = io.startedAt ?? clock.now(),
): Promise<void> {
  const replay = await findLateReplay(new ManifestFolder(io.env), clock, folder, since);
  if (replay === undefined) return;
  const job = replay.job === undefined ? 'an interrupted job' : `the interrupted job ${replay.job}`;
  throw new LateChangeError(
    `the last changes of ${job} were completed after this command had started, so its items may be out of date`,
    { hint: 'no item has started; run the same command again' },
  );
}
