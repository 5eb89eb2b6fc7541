import type { JobSpec, JobState } from '@das/contracts';
import { decideCancel } from './cancel.js';

const spec = { input: { kind: 'blocks' } } as JobSpec;
const request = { reason: 'no longer needed', graceMs: 2_000 };
const running = { state: 'running', spec } as const;

describe('a request to cancel', () => {
  it.each<[JobState, string]>([
    ['splitting', 'cancelling'],
    ['running', 'cancelling'],
    ['gathering', 'cancelled'],
    ['cancelled', 'alreadyCancelled'],
    ['failed', 'ended'],
  ])('a job that is %s and has open parts: %s', (state, outcome) =>
    expect(decideCancel({ state, spec }, true, request).outcome).toBe(outcome),
  );

  it('ends a job at once if no finished item can be lost, or if it has no grace period', () => {
    const withoutItems = { ...running, spec: { input: { kind: 'none' } } as JobSpec };
    expect([
      decideCancel(running, false, request),
      decideCancel(withoutItems, true, request),
      decideCancel({ ...running, isUnreadable: true }, true, request),
      decideCancel(running, true, { reason: '' }),
    ]).toEqual(Array(4).fill({ outcome: 'cancelled' }));
    expect(decideCancel(undefined, false, request)).toEqual({ outcome: 'unknown' });
  });

  it('can shorten the grace period of an earlier request, but not extend it', () => {
    const marked = { ...running, spec: decideCancel(running, true, request).spec! };
    expect(marked.spec).toMatchObject({ cancelling: request, revision: 1 });
    expect(decideCancel(marked, true, { ...request, graceMs: 3_000 })).toEqual({ outcome: 'cancelling' });
    expect(decideCancel(marked, true, { ...request, graceMs: 0 }).spec).toMatchObject({ revision: 2 });
  });
});
