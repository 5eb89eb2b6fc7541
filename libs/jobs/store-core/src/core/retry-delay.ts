import { limits } from '@das/contracts';
import { getBackoffMs } from '@das/kernel';

/** Pause before the second retry if the job has no `retryDelayMs` (ms). In that case, the first retry has no pause. */
const secondRetryMs = 1_000;
/** Maximum pause before a retry if the job has no `retryDelayMs` (ms). */
const laterRetryMsMax = 60_000;

/**
 * Returns the pause before a retry (ms). The pause doubles with each retry. It varies by up to 20 %, so that items that failed together are
 * not all retried at the same moment. `firstMs` is the job's `retryDelayMs`. `tries` is 1 for the first retry. `seed` selects
 * the variation. It must name the job and the part, because the parts of all small jobs have the same IDs.
 */
export function getRetryDelayMs(firstMs: number | undefined, tries: number, seed: string): number {
  if (firstMs === undefined && tries < 2) return 0;
  const pauseMs =
    firstMs === undefined
      ? getBackoffMs(secondRetryMs, tries - 2, laterRetryMsMax)
      : getBackoffMs(firstMs, tries - 1, limits.retryDelayMsMax);
  return Math.round(pauseMs * (0.8 + 0.4 * toFraction(seed)));
}

/** Maps a text to a number from 0 to 1. Similar texts get different numbers (hash FNV-1a). */
function toFraction(text: string): number {
  let hash = 0x811c9dc5;
  for (const char of text) hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193);
  return (hash >>> 0) / 2 ** 32;
}
