import { execFileSync } from 'node:child_process';
import { describeGrid, formatGridItems } from '@das/input';
import { parseGrid } from './grid.js';

const expand = (...grid: Parameters<typeof parseGrid>[0]): string[] => [...formatGridItems(parseGrid(grid))];
const listValues = (list: string, isCommand = false): string =>
  [...formatGridItems(parseGrid([`v=${list}`], isCommand))].map((item) => item.slice(5, -1)).join(' ');

describe('a grid', () => {
  it('has all combinations, and its last name changes fastest', () =>
    expect(expand({ name: 'b', values: ['x', 0.5] }, '1=-1:1')).toEqual([
      '{"b":"x","1":-1}',
      '{"b":"x","1":0}',
      '{"b":0.5,"1":-1}',
      '{"b":0.5,"1":0}',
    ]));

  it.each([
    ['0.5,1.0,.5,1e-3,12345678901234567890', '0.5 1.0 0.5 1e-3 12345678901234567890'],
    ['1..2, 3.10,X,true,null', '"1" "2" "3.10" "X" "true" null'],
    ['3.1,3.10,null', '"3.1" "3.10" null'],
    ['3.1..3.2..0.1,3.10', '"3.1" "3.2" "3.10"'],
    ['1,1.0,1,9007199254740992,9007199254740993', '1 1.0 1 9007199254740992 9007199254740993'],
    ['007,10', '"007" "10"'],
    ['it"s,"a,\\"]","0:3",../a', '"it\\"s" "a,\\"]" "0:3" "../a"'],
    ['[1,[2.0]],[],null', '[1,[2.0]] [] null'],
    ['0:3,10', '0 1 2 10'],
    ['0:1:0.25', '0.0 0.25 0.5 0.75'],
    ['-0.1..0.3..0.1', '-0.1 0.0 0.1 0.2 0.3'],
    ['5:0:-2', '5 3 1'],
  ])('gives the values %s one type', (list, values) => expect(listValues(list)).toBe(values));

  it('keeps the typed text for a command', () => expect(listValues('.5,1.10,null', true)).toBe('".5" "1.10" "null"'));

  it('keeps 1 and 1.0 apart for a command', () => expect(listValues('1,1.0', true)).toBe('"1" "1.0"'));

  it.each(['1..3', '3..3', '2..-2', '0..10..3', '9..1..4', '08..11', '-02..1'])('counts %s as bash does', (range) =>
    expect(`${listValues(range).replaceAll('"', '')}\n`).toBe(
      execFileSync('bash', ['-c', `echo {${range}}`], { encoding: 'utf8' }),
    ),
  );

  it('is described by the values of each name', () =>
    expect(describeGrid(parseGrid(['a=1:3', 'b=1,x', 'c=1..100']))).toBe(
      'combinations of a (1, 2), b ("1", "x"), c (100 values: 1, 2, 3, …, 100)',
    ));

  it.each([
    [[], /0 names/],
    [['a'], /no values/],
    [['=1'], /not a name/],
    [['a=1,,2'], /empty value/],
    [['a=3:3'], /not a range/],
    [['a=0:10:0'], /not a range/],
    [['a=09:30'], /not a range/],
    [['a=1..5:2'], /not a range/],
    [['a=a..e'], /not a range/],
    [['a=1,true'], /different types/],
    [['a=0.1:0.5'], /not a range/],
    [['a=[1,2'], /not closed/],
    [['a=1', 'a=2'], /twice/],
    [[{ name: 'a', values: [] }], /no values/],
    [['a=0:10000', 'b=0:10000'], /100000000 combinations of a \(10000 values/],
    [['a=0:1000000', `b=${'x'.repeat(2_000)}`], /1000000 combinations/],
  ])('is refused: case %#', (grid, reason) => expect(() => parseGrid(grid)).toThrow(reason));
});
