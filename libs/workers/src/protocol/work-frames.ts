import type { Work } from '../ports/runtime.js';

/** Returns the header that starts a part. In the worker, python/das_worker/main.py and nodejs/main.mjs read it. */
export function encodeWorkHeader(work: Work): Record<string, unknown> {
  const base = {
    kind: work.kind,
    part: work.part,
    attempt: work.attempt,
    traceparent: work.traceparent,
    from: work.range.from,
    to: work.range.to,
  };
  if (work.kind === 'gather') return { ...base, merge: work.merge, keyed: work.keyed };
  if (work.kind === 'main') return { ...base, hasInput: work.pages !== undefined };
  if (work.kind === 'split') return { ...base, itemsMax: work.itemsMax };
  if (work.kind !== 'map') return base;
  const first = 'base' in work.items ? work.items.base : undefined;
  return {
    ...base,
    buckets: work.buckets,
    base: first,
    runMs: work.runMs,
    startsAhead: work.startsAhead,
    overlap: work.overlap,
    journal: work.journal,
    jobSlot: work.jobSlot,
    endsAtFailure: work.endsAtFailure,
  };
}
