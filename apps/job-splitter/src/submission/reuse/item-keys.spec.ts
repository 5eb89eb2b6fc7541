import type { JobSpec } from '@das/contracts';
import { createSandboxKeys, createSeriesKeys } from './item-keys.js';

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

describe('the items of a series', () => {
  const toKeys = (item: unknown, command?: object, files?: true): string[] =>
    createSeriesKeys({ input: { kind: 'blocks', files }, command } as JobSpec)(JSON.stringify(item), 0);

  it('are equal for a command if their texts are, but not for a function', () => {
    expect(toKeys(7, {})).toEqual(toKeys('7', {}));
    expect(toKeys(7)).not.toEqual(toKeys('7'));
  });

  it('include the state of a file only for a function', () => {
    const [before, after] = [1, 2].map((bytes) => ({ path: 'a', bytes }));
    expect(toKeys(before, {}, true)).toEqual(toKeys(after, {}, true));
    expect(toKeys(before, undefined, true)).not.toEqual(toKeys(after, undefined, true));
  });

  it('are equal for a command with and without ./ at the beginning of a value', () => {
    expect(['./a', '././a', ['./a', './b']].map((item) => toKeys(item, {}))).toEqual(
      ['a', 'a', ['a', 'b']].map((item) => toKeys(item, {})),
    );
    for (const item of ['./', './/a', '../a', 'x,"./a']) expect(toKeys(item, {})).toEqual([JSON.stringify(item)]);
  });

  it('are the lines of a group', () =>
    expect(toKeys(['a', 'b'], { values: { perLine: 1 } })).toEqual([...toKeys('a', {}), ...toKeys('b', {})]));
});
