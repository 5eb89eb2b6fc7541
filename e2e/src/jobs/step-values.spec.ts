// @tier ci
import { api } from '@das/contracts';
import { needs } from '@das/testing/run';
import { clusterForTests, script, shared } from '../support/harness.js';

needs('pandas');
const running = clusterForTests(shared.twoNodes);
const javascript = (text: string) => ({ language: 'javascript', filename: 'job.mjs', text });

async function run(code: object, more: object = {}): Promise<string> {
  const { id, failure } = await running.runJob({ code, retries: 0, ...more });
  return failure?.message ?? running.node(1).results(id);
}

const python = `import collections as c, dataclasses, datetime, decimal, pathlib, statistics
@dataclasses.dataclass
class Point: x: int
inf = float('inf')
values = [(1, 2), {1: 'a', '1': 'b'}, c.Counter([0, 1]), inf, {3}, b'a', datetime.date(2027, 1, 6), decimal.Decimal('0.10'),
    pathlib.Path('a'), Point(1), [{'a': (None,)}], {'$exact': 'data'}, 2 ** 70, 'text']
same = lambda got: [repr(one) for one in got] == [repr(one) for one in values]
`;
const node = `import { isDeepStrictEqual as same } from 'node:util';
const values = [new Date(5), new Map([[1n, undefined]]), undefined, [NaN, -Infinity, -0], Buffer.from('a'), { $exact: 'data' }, 'text'];
`;

describe.each([{}, { itemsPerSlot: 3 }])(
  'values between the steps of a script arrive unchanged, with %j',
  (options) => {
    it.each([
      [
        'split, map and gather in Python',
        script(`${python}def split(): return values\ndef map(one): return one\ndef gather(got): return same(got)`),
      ],
      [
        'map, combine, reduce and gather in Python',
        script(`${python}def split(): return range(len(values))\ndef map(at): yield (at, 'k'), values[at]
def combine(key, got): return got[0]\ndef reduce(key, got): return key, got[0]
def gather(got): return same(one['value'][1] for one in got) and all(one['key'] == one['value'][0] == (at, 'k') for at, one in enumerate(got))`),
      ],
      [
        'split, map and gather in JavaScript',
        javascript(
          `${node}export const split = () => values, map = (one) => one, gather = (got) => same([...got], values);`,
        ),
      ],
      [
        'map, reduce and gather in JavaScript',
        javascript(`${node}export const split = () => [...values.keys()], map = (at) => [[at, values[at]]];
export const reduce = (key, [one]) => one, gather = (got) => same([...got].map(({ value }) => value), values);`),
      ],
    ])('%s', async (_, code) => expect(await run(code, options)).toBe('true\n'));
  },
);

it('gives `gather` the arrays and the data frames of `map`', async () => {
  const text = `import collections, pandas as pd
def map(n): return pd.DataFrame({'n': [n]}, index=[2020 + n]), collections.defaultdict(lambda: 0, a=n)
def gather(got): return pd.concat(frame for frame, _ in got)`;
  expect(await run(script(text), { input: { range: [0, 2] } })).toBe('{"index":2020,"n":0}\n{"index":2021,"n":1}\n');
});

it.each([
  [script('def map(n): return lambda: n\ndef gather(got): return 1'), 'must survive pickling'],
  [javascript('export const map = () => [new URL("http://a")], gather = () => 1;'), 'an instance of URL cannot reach'],
])('fails an item whose value cannot arrive unchanged', async (code, cause) => {
  expect(await run(code, { input: { range: [0, 1] } })).toContain(cause);
});

it('shows the items of `split` as JSON', async () => {
  const { id } = await running.runJob({ code: script('def split(): return [(1, 2), 3]\ndef map(one): return 0') });
  expect(await running.node(1).text(api.getItems, { job: id })).toBe('[1,2]\n3\n');
});
