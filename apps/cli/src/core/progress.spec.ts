import { formatProgress } from './progress.js';

describe('the progress of a job', () => {
  const progress = { done: 1200, failed: 0, total: 5000, final: true, running: 8, etaMs: 12_000 };
  it('contains the percentage and the ETA', () =>
    expect(formatProgress(progress)).toBe('1,200/5,000 items (24 %), 8 running, ETA 12 s'));
  it('contains no percentage while items are still being added', () => {
    expect(formatProgress({ ...progress, final: false, etaMs: undefined })).toBe('1,200/5,000+ items, 8 running');
  });
  it('contains the number of failed items', () =>
    expect(formatProgress({ ...progress, failed: 3800 })).toContain('5,000/5,000 items (100 %), 3,800 failed'));
  it('contains the reason if nothing runs', () => {
    const waiting = 'The nodes that fit are drained: node-2.';
    expect(formatProgress({ ...progress, waiting })).not.toContain(waiting);
    expect(formatProgress({ ...progress, running: 0, etaMs: undefined, waiting })).toMatch(
      / 0 running\. The nodes .*2\.$/,
    );
  });
  it('names a node that fetches while parts run', () =>
    expect(formatProgress({ ...progress, waiting: 'lab is fetching.', isFetching: true })).toMatch(
      /12 s\. lab is fetching\.$/,
    ));
  it('contains no items if the job has none', () =>
    expect(formatProgress({ ...progress, done: 0, total: 0 })).toBe('8 running, ETA 12 s'));
});
