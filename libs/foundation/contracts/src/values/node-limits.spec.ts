import { findLimitExcess } from './node-limits.js';

const gib = 2 ** 30;
const limits = { memoryBytes: 2 * gib, processes: 256, fileBytes: gib, scratchBytes: gib };
const nodes = [
  { name: 'disk', slots: 1, limits: { ...limits, scratchBytes: 100 * gib } },
  { name: 'memory', slots: 1, limits: { ...limits, memoryBytes: 7.5 * gib } },
];

describe('findLimitExcess', () => {
  it.each([{}, { memoryBytes: 7.5 * gib }, { scratchBytes: 5 * gib, cpuMs: 1_000 }])(
    'accepts what one node permits: %j',
    (wanted) => {
      expect(findLimitExcess({ limits: wanted }, nodes)).toBeUndefined();
    },
  );

  it('names the largest value that exists', () => {
    expect(findLimitExcess({ limits: { memoryBytes: 8 * gib } }, nodes)).toEqual({
      field: 'limits.memoryBytes',
      message: 'the job needs --memory 8G, but memory permits at most --memory 7680M',
      annotations: [{ code: 'option', option: 'limits.memoryBytes', quote: '--memory' }],
      hint: 'use --memory 7680M, or add a node that permits more',
    });
  });

  it('requires all values on the same node, and its hint contains every change', () => {
    const wanted = { memoryBytes: 4 * gib, scratchBytes: 50 * gib, processes: 300 };
    expect(findLimitExcess({ limits: wanted }, nodes)?.hint).toContain('use --memory 2G --limit processes=256,');
  });
});
