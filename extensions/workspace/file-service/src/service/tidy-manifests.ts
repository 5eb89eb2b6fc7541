import {
  type Ending,
  type ClusterAccount,
  type ManifestFolder,
  type ManifestState,
  canAskFor,
  ignoreOlderManifest,
  isAbandoned,
} from '@das/local-workspaces';
import { removeStagedLeftovers } from './staging-journal.js';
import { endManifest } from './returned-parts.js';

/** The cluster with which a client works. */
export interface JobSource extends ClusterAccount {
  readonly findState: (job: string) => Promise<'open' | 'deleted' | Ending>;
}

/**
 * One call looks at `filesMax` files, skips those that were touched within `restMs`, and asks for `questionsMax` jobs. A run adds one local record and
 * checks several, so the local records of deleted jobs cannot pile up. An open manifest contains variables, so it never rests.
 */
const efforts: Readonly<Record<ManifestState, { filesMax: number; restMs: number; questionsMax: number }>> = {
  open: { filesMax: Infinity, restMs: -Infinity, questionsMax: 32 },
  ended: { filesMax: 8, restMs: 3_600_000, questionsMax: 3 },
};

/**
 * Erases the variables of jobs that have ended without their client. Deletes the local records of deleted jobs, and the files of killed file services.
 * Begins with the manifests that were checked least recently. `now` is in ms since 1970, and `except` is the workspace of the caller's own job.
 * @throws file system errors, and the errors of `findState`. A later call continues the work.
 */
export async function tidyManifests(
  manifests: ManifestFolder,
  source: JobSource,
  now: number,
  except?: string,
): Promise<void> {
  removeStagedLeftovers(manifests);
  for (const manifestState of ['ended', 'open'] as const) {
    const { filesMax, restMs, questionsMax } = efforts[manifestState];
    let questions = questionsMax;
    for (const { id, touchedAt } of await manifests.list(manifestState, filesMax)) {
      if (id === except || questions === 0 || now - touchedAt < restMs) continue;
      const localRecord = await manifests.readLocalRecord(id);
      if (localRecord !== undefined && canAskFor(localRecord, source)) {
        questions -= 1;
        const state = await source.findState(localRecord.job);
        if (state === 'deleted') await manifests.remove(id);
        else
          await (state !== 'open' && manifestState === 'open'
            ? endManifest(manifests, id, state).catch(ignoreOlderManifest)
            : manifests.touch(manifestState, id, now));
      } else if (isAbandoned(localRecord, now - touchedAt)) await manifests.remove(id);
    }
  }
}
