import { recordedBytesMax } from '@das/contracts/file-protocol';
import type { AttemptView, Slot, WorkerHooks } from '@das/environments';
import type { RemotePart } from '../remote/remote-part.js';

/**
 * Connects a worker on a remote node to the files of the submitter, and returns its changes before the commit. With `slot`, the worker and
 * the slot can begin another part while the changes travel. `lowerLimits` names the limits that are lower here than for the submitter.
 */
export function createRemoteHooks(
  part: RemotePart,
  attempt: AttemptView,
  slot: Slot | undefined,
  lowerLimits: readonly string[] = [],
): WorkerHooks {
  return {
    begin(worker) {
      attempt.getResults().keepRows(recordedBytesMax);
      return part.begin(worker, attempt.items.readTexts());
    },
    watchItems: (pages) => part.watchItems?.(pages) ?? pages,
    mustEndAfterItem: (worker) => part.effects.begin(worker),
    watchStderr(text) {
      // The kernel does not report that a process has reached a limit of `ulimit`, but a program usually prints it.
      const detail = `writes to standard error, and may have reached ${lowerLimits.join(' or ')}`;
      if (lowerLimits.length > 0 && part.mayFallBack) part.requestFallback({ kind: 'unsupported', detail });
      part.watchStderr?.(text);
    },
    watchLock: () => part.effects.addEffect(true),
    writePage: part.writePage,
    readHeldFiles: () => ({
      intactUpTo: part.effects.intactUpTo,
      effectsFrom: part.mayHaveEffects ? part.effects.effectsFrom : undefined,
    }),
    readFetchedBytes: () => part.fetchedBytes,
    ...createReturnHooks(part, attempt, slot),
  };
}

function createReturnHooks(part: RemotePart, attempt: AttemptView, slot: Slot | undefined): WorkerHooks {
  /** Set if the changes still travel, without the worker. */
  let detached: Promise<void> | undefined;
  return {
    complete: (commit, worker, end) =>
      new Promise((resolve, reject) => {
        if (end?.kind === 'ended' && end.isSpent !== true) part.effects.end();
        const detach = (): void => {
          detached = returning;
          resolve(commit);
        };
        const readRows = () => attempt.getResults().readRows();
        const returning = part.complete(commit, worker, readRows, slot?.mayFree() ? detach : undefined);
        returning.then(() => resolve(commit), reject);
      }),
    async afterRelease() {
      if (detached !== undefined) slot?.free();
      await detached;
    },
  };
}
