import type { JobSpec } from '@das/contracts';
import { createSandboxKeys } from './item-keys.js';

it('compares positions only for {#}', () => {
  const ignoresPosition = (text: string): boolean => {
    const spec = { input: { kind: 'blocks' }, options: {}, command: { words: [] } };
    const toKey = createSandboxKeys(spec as unknown as JobSpec, text);
    return toKey('{"n":7}', 0)[0] === toKey('{"n":7}', 1)[0];
  };
  expect(ignoresPosition('echo {#}')).toBe(false);
  expect(ignoresPosition('echo {n}')).toBe(true);
});

it('ignores the order of the fields of an item', () => {
  const toKey = createSandboxKeys({ input: { kind: 'blocks' }, options: {} } as JobSpec, '');
  const others = ['{"b":2,"a":1}', '{"b":1,"a":2}', '[["a","1"],["b","2"]]'];
  expect(others.map((item) => toKey(item, 0)[0] === toKey('{"a":1,"b":2}', 0)[0])).toEqual([true, false, false]);
});

it('compares the content of a file, but not its place in a pack', () => {
  const toKey = createSandboxKeys({ input: { kind: 'blocks', files: true }, options: {} } as JobSpec, '');
  const find = (content: object): string => toKey(JSON.stringify({ name: 'x', bytes: 1, ...content }), 0)[0]!;
  const inPack = (sha256: string, object: string, offset: number): string => find({ sha256, pack: { object, offset } });
  const keys = [inPack('a', 'q', 7), find({ object: 'a' }), inPack('b', 'p', 0)];
  expect(keys.map((key) => key === inPack('a', 'p', 0))).toEqual([true, true, false]);
});
