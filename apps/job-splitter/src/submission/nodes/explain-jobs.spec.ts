import { explainJobs } from './explain-jobs.js';

const nodes = [{ slots: 4 }, { slots: 4 }, { slots: 0 }];

describe('the note about --jobs', () => {
  it.each([
    [{ concurrency: 2 }, true, 'the 2 nodes have 8 slots'],
    [{ concurrency: 9 }, false, 'you do not own the cluster'],
    [{ concurrency: '+1' }, false, 'you do not own the cluster'],
    [{ concurrency: 'max', cpus: 2 }, true, 'each worker reserves'],
    [{ concurrency: 600 }, true, 'at most 512 workers'],
    [{ concurrency: '300/node' }, true, 'at most 512 workers'],
  ])('explains %j (owner: %s)', (options, isOwner, text) =>
    expect(explainJobs(options, isOwner, nodes)).toEqual([expect.stringContaining(text)]),
  );

  it.each([8, 50, '100%', '-1', 'max'])('is omitted if the owner gets the %s workers', (concurrency) =>
    expect(explainJobs({ concurrency }, true, nodes)).toEqual([]),
  );

  it('is omitted for a number that each node has room for', () =>
    expect(explainJobs({ concurrency: '2/node', cpus: 2 }, true, nodes)).toEqual([]));

  it('is omitted for a limit on a single node', () =>
    expect(explainJobs({ concurrency: 1 }, false, [{ slots: 4 }])).toEqual([]));
});
