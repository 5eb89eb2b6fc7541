import type { Assignment } from '@das/contracts';
import { StoppedError } from '@das/store-client';
import type { EffectiveLimits, PooledWorker } from '@das/workers';
import { type OpenedObject, ScriptObjects } from '../../files/script-objects.js';
import type { AttemptContext } from '../attempt-context.js';

interface Owner {
  readonly getWorker: () => PooledWorker | undefined;
  readonly signal: AbortSignal;
  readonly bounds: EffectiveLimits;
}

/** Returns the objects that the script of an attempt can open and store. */
export function createScriptObjects(context: AttemptContext, assignment: Assignment, owner: Owner): ScriptObjects {
  const { job, kind, from } = assignment;
  const open = async (sha256: string): Promise<OpenedObject> => {
    const worker = owner.getWorker();
    if (worker === undefined) throw new StoppedError();
    return context.code.files.openObject(worker, sha256, job);
  };
  return new ScriptObjects(job, context.objects, open, context.clock, owner.signal, {
    items: kind === 'map' ? assignment : { from, to: from + 1 },
    bytesPerItem: owner.bounds.outputFileBytes,
  });
}
