import { formatGridItems, parseGrid } from './grid.js';

const expand = (...grid: Parameters<typeof parseGrid>[0]): string[] => [...formatGridItems(parseGrid(grid))];

describe('a grid', () => {
  it('has all combinations, and its last name changes fastest', () =>
    expect(expand({ name: 'b', values: ['x', 0.5] }, '1=-1:1')).toEqual([
      '{"b":"x","1":-1}',
      '{"b":"x","1":0}',
      '{"b":0.5,"1":-1}',
      '{"b":0.5,"1":0}',
    ]));

  it('reads values like parameters, and keeps the commas in JSON', () => {
    const values = ['1', '"3.10"', '"007"', '"it\\"s"', '[1,[2]]', '"a,\\"]"', 'true', '12345678901234567890'];
    expect(expand('v=1, 3.10,007,it"s,[1,[2]],"a,\\"]",true,12345678901234567890')).toEqual(
      values.map((value) => `{"v":${value}}`),
    );
  });

  it.each([
    [[], /0 names/],
    [['a'], /no values/],
    [['=1'], /not a name/],
    [['a=1,,2'], /empty value/],
    [['a=3:3'], /not a range/],
    [['a=0:10:2'], /not a range/],
    [['a=0.1:0.5'], /not a range/],
    [['a=[1,2'], /not closed/],
    [['a=1', 'a=2'], /twice/],
    [[{ name: 'a', values: [] }], /no values/],
    [['a=0:10000', 'b=0:10000'], /100000000 combinations of a \(10000\), b/],
    [['a=0:1000000', `b=${'x'.repeat(2_000)}`], /1000000 combinations/],
  ])('is refused: case %#', (grid, reason) => expect(() => parseGrid(grid)).toThrow(reason));
});
