import { describeJobs } from './job-lines.js';

describe('the jobs in the status', () => {
  it('does not take the jobs beyond a cut list for jobs of other users', () => {
    const nodes = [
      { state: 'alive', slots: 2, jobSlots: { 'j-9': 2 } },
      { state: 'dead', slots: 8 },
    ] as never;
    const rows = [{ id: 'j-1', state: 'waiting' }] as never;
    expect(describeJobs({ rows, isComplete: false, isOwn: true }, nodes)).toEqual([
      'at least 0 running, 1 waiting (yours); 2 of 2 slots busy',
    ]);
  });

  it('names the job of a reason that no other job has', () => {
    const rows = [{ id: 'j-1', state: 'waiting', waiting: { code: 'slots', text: 'Busy.' } }] as never;
    expect(describeJobs({ rows, isComplete: true, isOwn: false }, [])[1]).toBe('j-1: Busy.');
  });
});

it('counts a slot once, although several small jobs share it', () => {
  const node = { state: 'alive', slots: 2, running: 1, jobSlots: { 'j-a': 1, 'j-b': 1, 'j-c': 1 } } as const;
  expect(describeJobs({ rows: [], isComplete: true, isOwn: false }, [node])[0]).toContain('1 of 2 slots busy');
});
