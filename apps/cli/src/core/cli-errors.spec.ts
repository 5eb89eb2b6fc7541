import { toCliError } from './cli-errors.js';

describe('an API error on the command line', () => {
  it('names the option instead of the field, and its range in the units of the command line', () => {
    const detail = 'the submission: deadlineMs: Too small: expected number to be >=1000';
    expect(toCliError({ code: 'REQUEST_INVALID', detail, field: 'deadlineMs' })).toMatchObject({
      detail: '--deadline: the value is out of range',
      field: '--deadline',
      expected: '1s to 30d',
    });
  });

  it('contains hints for the command line, and omits hints for REST clients', () => {
    expect(toCliError({ code: 'INPUT_MISSING', detail: 'x', hint: 'send input.items' }).hint).toContain('--range A:B');
    expect(toCliError({ code: 'X', detail: 'x', hint: 'GET /openapi.json lists the fields' }).hint).toBeUndefined();
    expect(toCliError({ code: 'JOB_NOT_FOUND', detail: 'x', hint: 'das jobs lists them' }).hint).toBe(
      'das jobs lists them',
    );
  });

  it('offers -q for a syntax error of a command, but not for one of a script', () => {
    const findHint = (detail: string) => toCliError({ code: 'SCRIPT_SYNTAX', detail }).hint;
    expect(findHint("the command, line 1: syntax error near unexpected token `('")).toContain('das run -q');
    expect(findHint('job.py, line 2: invalid syntax')).toBeUndefined();
  });

  it('keeps fields that have no option', () =>
    expect(toCliError({ detail: 'key: no', field: 'key' })).toEqual({ detail: 'key: no', field: 'key' }));
});
