import type { JobSpec } from '@das/contracts';
import { createItemKey, listGaps } from './reuse-rules.js';

describe('the parts for items without a result', () => {
  const list = (kept: string, size?: number): string[] =>
    listGaps(Uint8Array.from(kept, Number), size).map(({ from, to }) => `${from}-${to}`);

  it('have one item each if few items are missing, and end at the last kept item', () => {
    expect([list('0010100'), list('000'), list('111'), list('')]).toEqual([['0-1', '1-2', '3-4'], [], [], []]);
  });

  it('have the requested size, and contain no kept item', () => {
    expect(list('000101', 2)).toEqual(['0-2', '2-3', '4-5']);
  });
});

it('compares positions only for {#}', () => {
  const ignoresPosition = (text: string): boolean => {
    const spec = { input: { kind: 'blocks' }, options: {}, command: { words: [] } };
    const toKey = createItemKey(spec as unknown as JobSpec, text);
    return toKey('{"n":7}', 0) === toKey('{"n":7}', 1);
  };
  expect([ignoresPosition('echo {#}'), ignoresPosition('echo {n}')]).toEqual([false, true]);
});

it('ignores the order of the fields of an item', () => {
  const toKey = createItemKey({ input: { kind: 'blocks' }, options: {} } as JobSpec, '');
  const others = ['{"b":2,"a":1}', '{"b":1,"a":2}', '[["a","1"],["b","2"]]'];
  expect(others.map((item) => toKey(item, 0) === toKey('{"a":1,"b":2}', 0))).toEqual([true, false, false]);
});

it('compares the content of a file, but not its place in a pack', () => {
  const toKey = createItemKey({ input: { kind: 'blocks', files: true }, options: {} } as JobSpec, '');
  const find = (content: object): string => toKey(JSON.stringify({ name: 'x', bytes: 1, ...content }), 0);
  const inPack = (sha256: string, object: string, offset: number): string => find({ sha256, pack: { object, offset } });
  const keys = [inPack('a', 'q', 7), find({ object: 'a' }), inPack('b', 'p', 0)];
  expect(keys.map((key) => key === inPack('a', 'p', 0))).toEqual([true, true, false]);
});
