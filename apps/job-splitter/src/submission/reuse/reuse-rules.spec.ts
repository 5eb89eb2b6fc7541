import { findObstacle, listGaps } from './reuse-rules.js';

describe('the parts for items without a result', () => {
  const list = (kept: string, size?: number): string[] =>
    listGaps(Uint8Array.from(kept, Number), size).map(({ from, to }) => `${from}-${to}`);

  it('have one item each if few items are missing, and end at the last kept item', () => {
    expect(list('0010100')).toEqual(['0-1', '1-2', '3-4']);
    expect(list('000')).toEqual([]);
    expect(list('111')).toEqual([]);
    expect(list('')).toEqual([]);
  });

  it('have the requested size, and contain no kept item', () => {
    expect(list('000101', 2)).toEqual(['0-2', '2-3', '4-5']);
  });
});

describe('the reason why the results of an earlier job are not kept', () => {
  const createSpec = (more = {}) => ({ job: 'j1', input: { kind: 'range' }, params: {}, options: {}, ...more });
  const compareWith = (more: object) =>
    findObstacle({ sealed: true, spec: createSpec() } as never, createSpec(more) as never);
  const options = { surroundings: { TZ: 'Europe/Berlin' } };

  it('offers a retry if only the surroundings of the client differ', () =>
    expect(compareWith({ options })).toContain('das retry j1'));

  it('offers none if the user has changed the job', () =>
    expect(compareWith({ options, params: { k: 1 } })).toMatch(/^job j1 differs in the parameters(?!.*retry)/));
});
