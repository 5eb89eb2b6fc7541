import type { JobSpec } from '@das/contracts';
import { createSeriesKeys } from './series-keys.js';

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
