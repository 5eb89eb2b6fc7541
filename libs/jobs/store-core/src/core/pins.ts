/* A pin keeps a part on the nodes of its submitter. The parts of a sandbox job have none. */
import type { CommitRequest, Range } from '@das/contracts';
import type { StoredPart } from './parts.js';

/**
 * Returns the fields that a new part takes over from the part that a commit divides. `rest` is the kept range of the request, or one of its
 * unfinished ranges. All of them keep a pin, but only the part with the suspected item keeps the suspicion. The kept items continue on the
 * same node, so they also keep `remoteUse`. With `pinsRest`, the unfinished items get a pin.
 */
export function inheritPin(
  { pin, remoteUse }: StoredPart,
  { kept, pinsRest }: CommitRequest,
  rest: Range,
): Pick<StoredPart, 'pin' | 'remoteUse'> {
  const suspected = pin?.suspicion?.item ?? -1;
  const inherited = pin && { pin: suspected >= rest.from && suspected < rest.to ? pin : {} };
  if (rest.from === kept?.from) return { ...inherited, ...(remoteUse && { remoteUse }) };
  return inherited ?? (pinsRest === true ? { pin: {} } : {});
}
