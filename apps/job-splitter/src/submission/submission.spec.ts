import type { Fault } from '@das/contracts';
import { type Functions } from '@das/contracts';
import type { CheckedSubmission } from './checked-submission.js';
import { paramsBytesMax, parseSubmission } from './parse-submission.js';
import { getDefaultBuckets, planJob } from './plan-job.js';
import { catchFault } from '../testing/catch-fault.js';

const script = { code: { text: 'def map(item): return item' } };
const none: Functions = { split: false, map: false, combine: false, reduce: false, gather: false, main: false };
const defines = (...names: (keyof Functions)[]): Functions => ({
  ...none,
  ...Object.fromEntries(names.map((name) => [name, true])),
});

const expectRejection = (value: unknown): Fault => catchFault(() => parseSubmission(value));
const parseScript = (extra: object = {}): CheckedSubmission => parseSubmission({ ...script, ...extra });

describe('a submission', () => {
  it.each([
    [
      'no script',
      {},
      { code: 'REQUEST_INVALID', details: { field: 'code', expected: 'a script, or a command with words' } },
    ],
    ['an unknown field', { ...script, retires: 2 }, { code: 'REQUEST_INVALID', details: { field: 'retires' } }],
    ['an unknown field inside', { code: { text: 'x', txet: 1 } }, { details: { field: 'code.txet' } }],
    ['negative retries', { ...script, retries: -1 }, { details: { field: 'retries', expected: 'at least 0' } }],
    ['large metadata', { ...script, metadata: { text: 'x'.repeat(4_096) } }, { details: { field: 'metadata' } }],
    ['a share above 100%', { ...script, tolerate: '101%' }, { details: { field: 'tolerate' } }],
    ['a strange tolerance', { ...script, tolerate: 'some' }, { details: { field: 'tolerate' } }],
    [
      'another language',
      { code: { text: 'x', language: 'cobol' } },
      { code: 'SCRIPT_LANGUAGE', details: { expected: 'python, javascript, command' } },
    ],
    ['an empty script', { code: { text: ' \n\t' } }, { code: 'SCRIPT_EMPTY' }],
    ['half a range', { ...script, input: { range: [1] } }, { details: { field: 'input.range' } }],
    ['a range backwards', { ...script, input: { range: [2, 1] } }, { details: { field: 'input.range' } }],
    ['a range that is too long', { ...script, input: { range: [0, 1e9 + 1] } }, { details: { field: 'input.range' } }],
    [
      'a range above 2^53',
      { ...script, input: { range: [2 ** 53, 2 ** 53 + 2] } },
      { details: { field: 'input.range.0' } },
    ],
    ['an unknown input', { ...script, input: { itmes: [] } }, { details: { field: 'input.itmes' } }],
    [
      'large parameters',
      { ...script, params: { a: 'é'.repeat(paramsBytesMax / 2) } },
      { details: { field: 'params' } },
    ],
    ['no JSON object', 'x', { code: 'REQUEST_INVALID' }],
  ])('is rejected for %s, and the field is named', (_what, value, expected) => {
    expect(expectRejection(value)).toMatchObject(expected);
  });

  it.each([
    [{ text: 'x' }, 'python'],
    [{ text: 'x', filename: 'anything' }, 'python'],
    [{ text: 'x', filename: 'a.mts' }, 'javascript'],
    [{ text: 'x', filename: 'a.py', language: 'javascript' }, 'javascript'],
  ])('detects the language of the script %j as %s', (code, language) => {
    expect(parseSubmission({ code }).code.language).toBe(language);
  });

  it('gets the defaults of the schema', () => {
    expect(planJob(parseScript({ input: { items: [] } }), defines('map'), 8).options).toEqual({
      retries: 2,
      priority: 100,
      buckets: 1,
      tolerate: 0,
    });
  });

  it('keeps the given options', () => {
    const given = { timeoutMs: 500, retries: 0, itemsPerPart: 7, priority: 5, concurrency: 3, buckets: 9 };
    const plan = planJob(
      parseScript({ ...given, tolerate: '5%', input: { range: [0, 9] } }),
      defines('map', 'reduce'),
      8,
    );
    expect(plan.options).toEqual({ ...given, tolerate: '5%' });
  });
});

describe('script and input', () => {
  const input = { input: { items: [1] } };
  it.each([
    ['items for map', defines('map'), input, 'blocks'],
    ['a range for map', defines('map', 'gather'), { input: { range: [3, 5] } }, 'range'],
    ['split', defines('split', 'map'), {}, 'split'],
    ['main alone', defines('main', 'gather'), {}, 'none'],
  ])('fit: %s', (_what, functions, extra, kind) => {
    expect(planJob(parseScript(extra), functions, 8).input.kind).toBe(kind);
  });

  it.each([
    ['no known function', none, {}, 'SCRIPT_NO_FUNCTION'],
    ['gather without map', defines('gather', 'split'), {}, 'SCRIPT_NO_FUNCTION'],
    ['main, if map is required', defines('main'), { requiresMap: true }, 'SCRIPT_NO_FUNCTION'],
    ['split, if map is required', defines('split', 'main'), { requiresMap: true }, 'REQUEST_INVALID'],
    ['map without items', defines('map'), {}, 'INPUT_MISSING'],
    ['split and items', defines('split', 'map'), input, 'INPUT_UNEXPECTED'],
    ['main and items', defines('main'), input, 'INPUT_UNEXPECTED'],
    ['combine without reduce', defines('map', 'combine'), input, 'REQUEST_INVALID'],
  ])('are rejected: %s', (_what, functions, extra, code) => {
    expect(catchFault(() => planJob(parseScript(extra), functions, 8)).code).toBe(code);
  });

  it('ignore main if the script defines map, because many scripts define main for manual runs', () => {
    expect(planJob(parseScript(input), defines('map', 'main'), 8).functions).toEqual(defines('map'));
  });

  it('plan no other step for main', () => {
    expect(planJob(parseScript(), defines('main', 'gather', 'reduce'), 8).functions).toEqual(defines('main'));
  });

  it('use buckets only for reduce, and prefer the given number', () => {
    expect(planJob(parseScript(input), defines('map', 'reduce'), 12).options.buckets).toBe(12);
    expect(planJob(parseScript({ ...input, buckets: 3 }), defines('map', 'reduce'), 12).options.buckets).toBe(3);
  });
});

describe('numbers', () => {
  it('create two buckets per slot, from 1 to 64', () => {
    expect([0, 1, 6, 100].map(getDefaultBuckets)).toEqual([1, 2, 12, 64]);
  });
});
