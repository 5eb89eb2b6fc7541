import type { Pages, Work } from '../ports/runtime.js';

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
  if (work.kind === 'hook') {
    const error = 'error' in work.about ? { error: work.about.error } : {};
    return { ...base, decisionId: work.decisionId, leaseMs: work.leaseMs, ...error };
  }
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

/** Returns the input of a step. Returns undefined for a step without input, such as `on_failure` and most `main` steps. */
export function getPages(work: Exclude<Work, { kind: 'map' | 'split' }>): Pages | undefined {
  if (work.kind !== 'hook') return work.pages;
  return 'pages' in work.about ? work.about.pages : undefined;
}
