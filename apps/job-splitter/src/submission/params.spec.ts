import { formatExactJson, parseTypedValue } from '@das/input';
import { completeParams, toParamsSchema } from './params.js';
import { catchFault } from '../testing/catch-fault.js';

const declared = {
  url: { type: 'string', description: 'server to ask' },
  size: 200,
  model: { enum: ['small', 'large'], default: 'small' },
  share: { type: 'number', minimum: 0, maximum: 1, default: 0.5 },
  tags: { type: 'array', items: { type: 'string' }, default: [] },
};
const schema = toParamsSchema('a.py', { line: 3, value: declared });
const defaults = { size: 200, model: 'small', share: 0.5, tags: [] };

describe('the parameters of a script', () => {
  it('have defaults, and those without a default are required', () => {
    expect(schema.required).toEqual(['url']);
    expect(completeParams(schema, { url: 'x', size: 3 })).toEqual({ ...defaults, url: 'x', size: 3 });
  });

  it('are text if the script expects text', () => {
    expect(completeParams(schema, { url: 7 })).toMatchObject({ url: '7' });
  });

  it.each([
    [1.5, '2.0', '2.0'],
    [1.5, '.5', '0.5'],
    [{ type: 'integer' }, '1e3', '1000'],
    [{ type: 'integer' }, '007', '7'],
    ['', '3.10', '"3.10"'],
    ['', '1e3', '"1e3"'],
    ['', '12345678901234567890', '"12345678901234567890"'],
    [{ enum: ['3.9', '3.10'] }, '3.10', '"3.10"'],
    [{ default: '3.9' }, '3.10', '"3.10"'],
  ])('have the type that %j declares: %s is %s', (x, typed, json) => {
    const params = completeParams(toParamsSchema('a.py', { line: 1, value: { x } }), { x: parseTypedValue(typed) });
    expect(formatExactJson(params['x'])).toBe(json);
  });

  it.each([
    [{ url: 'x', sise: 3 }, 'there is no parameter "sise"; did you mean "size"?'],
    [{ url: 'x', other: 3 }, 'there is no parameter "other"'],
    [{}, 'the parameter "url" is missing'],
    [{ url: 'x', size: 'many' }, 'the parameter "size" is not valid: Invalid input: expected number, received string'],
    [
      { url: 'x', model: 'huge' },
      'the parameter "model" is not valid: Invalid option: expected one of "small"|"large"',
    ],
    [{ url: 'x', share: 2 }, 'the parameter "share" is not valid: Too big: expected number to be <=1'],
    [{ url: 'x', tags: [1] }, 'the parameter "tags" is not valid: Invalid input: expected string, received number'],
  ])('are refused if they are not valid: %j', (given, message) => {
    expect(catchFault(() => completeParams(schema, given))).toMatchObject({ code: 'PARAMS_INVALID', message });
  });

  it('cannot be described with regular expressions', () => {
    const value = { url: { type: 'string', pattern: '(a+)+$' } };
    expect(catchFault(() => toParamsSchema('a.py', { line: 3, value })).message).toBe(
      'a.py, line 3: the description of the parameter "url" in PARAMS is not valid',
    );
  });
});
