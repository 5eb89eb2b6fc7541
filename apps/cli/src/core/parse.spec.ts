import { formatExactJson } from '@das/input';
import * as fc from 'fast-check';
import { UsageError, parseParams, parseParamsFile, parseRange, planLifetime, resolveLanguage } from './parse.js';

describe('ranges', () => {
  it('are parsed as two integers', () =>
    fc.assert(
      fc.property(fc.integer(), fc.nat(), (from, length) => {
        expect(parseRange(`${from}:${from + length}`)).toEqual([from, from + length]);
      }),
    ));
  it.each(['', '1', '1:', ':2', '2:1', 'a:b', '1.5:2', '0:99999999999999999'])('cannot be %p', (text) =>
    expect(() => parseRange(text)).toThrow(UsageError),
  );
});

describe('parameters', () => {
  it('are JSON if they are valid JSON, else text', () => {
    const pairs = ['n=5', 'url=http://x?a=b', 'list=[1,2]', 'id=007', 'empty=', 'flag=true', 'quoted="5"'];
    expect(parseParams(pairs)).toEqual({
      n: 5,
      url: 'http://x?a=b',
      list: [1, 2],
      id: '007',
      empty: '',
      flag: true,
      quoted: '5',
    });
  });
  it('keep the characters of their numbers', () => {
    const params = parseParams(['id=12345678901234567890', 'version=3.10', 'rate=0.5']);
    expect(formatExactJson(params)).toBe('{"id":12345678901234567890,"version":3.10,"rate":0.5}');
  });
  it.each(['x', '=1', ''])('cannot be %p', (pair) => expect(() => parseParams([pair])).toThrow(UsageError));
  it('can be read from a file with one object', () => expect(parseParamsFile('{"a":1}', 'p.json')).toEqual({ a: 1 }));
  it.each(['[1]', 'null', '5', 'not json'])('cannot be read from a file with %p', (text) =>
    expect(() => parseParamsFile(text, 'p.json')).toThrow(UsageError),
  );
});

it('a range with two dots includes its end', () => expect(parseRange('1..3')).toEqual([1, 4]));

describe('planLifetime', () => {
  it.each([
    [{}, undefined, {}],
    [{ idleExit: '5m' }, undefined, { idleMs: 300_000 }],
    [{}, 3_600_000, { drainAfterMs: 3_240_000, stopAfterMs: 3_585_000 }],
    [{ timeLimit: '100s', drainTime: '30s' }, 3_600_000, { drainAfterMs: 70_000, stopAfterMs: 95_000 }],
  ])('plans %j in an allocation of %s ms', (options, leftMs, expected) =>
    expect(planLifetime(options, leftMs)).toEqual(expected),
  );

  it.each([
    [{ idleExit: '1s' }, /too short/],
    [{ timeLimit: 'soon' }, /not a duration/],
    [{ drainTime: '1m' }, /shorter than the time limit/],
    [{ drainTime: '1m', timeLimit: '1m' }, /shorter than the time limit/],
  ])('refuses %j', (options, message) => expect(() => planLifetime(options)).toThrow(message));
});

describe('the language of a script', () => {
  it.each([
    ['job.py', 'python'],
    ['a/b.JS', 'javascript'],
    ['job.mjs', 'javascript'],
    ['job.cjs', 'javascript'],
    ['job.ts', 'javascript'],
    ['job.mts', 'javascript'],
  ])('of %s is %s', (script, language) => {
    expect(resolveLanguage(script, undefined)).toBe(language);
  });

  it('is the specified one, even if the extension differs', () => {
    expect(resolveLanguage('job.py', 'javascript')).toBe('javascript');
    expect(resolveLanguage('job', 'python')).toBe('python');
  });

  it('must be specified if the extension is unknown', () => {
    expect(() => resolveLanguage('job.pl', undefined)).toThrow('cannot detect the language of job.pl');
    expect(() => resolveLanguage('job', 'perl')).toThrow('unknown language "perl"');
    let details: unknown;
    try {
      resolveLanguage('job.pl', undefined);
    } catch (thrown) {
      details = (thrown as UsageError).details;
    }
    expect(details).toMatchObject({
      expected: expect.stringContaining('.py, .js, .mjs'),
      hint: expect.stringContaining('python|javascript'),
    });
  });
});
