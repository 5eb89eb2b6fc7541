import { type Annotation, createValidationFault, jobOptionsSchema } from '@das/contracts';
import { type ErrorText, toCliError } from './cli-errors.js';

/** Returns the error with which the API rejects these options. */
function reject(options: object): ErrorText {
  const { message, details } = createValidationFault(
    jobOptionsSchema.strict().safeParse(options).error!,
    'the submission',
  );
  return { detail: message, ...details };
}

describe('an API error on the command line', () => {
  it('names the option instead of the field, and its range in the units of the command line', () => {
    expect(toCliError(reject({ deadlineMs: 1 }))).toMatchObject({
      detail: '--deadline: the value is out of range',
      field: '--deadline',
      expected: '1s to 30d',
    });
  });

  it('contains hints for the command line, and omits hints for REST clients', () => {
    expect(toCliError({ code: 'INPUT_MISSING', detail: 'x', hint: 'send input.items' }).hint).toContain('--range A:B');
    expect(toCliError(reject({ unknown: 1 })).hint).toBeUndefined();
    expect(toCliError({ code: 'JOB_NOT_FOUND', detail: 'x', hint: 'das jobs lists them' }).hint).toBe(
      'das jobs lists them',
    );
  });

  it('offers -q for a syntax error of a command, but not for one of a script', () => {
    const findHint = (detail: string, ...annotations: Annotation[]) =>
      toCliError({ code: 'SCRIPT_SYNTAX', detail, annotations }).hint;
    expect(
      findHint("the command, line 1: syntax error near unexpected token `('", { code: 'commandSyntax' }),
    ).toContain('das run -q');
    expect(findHint('job.py, line 2: invalid syntax')).toBeUndefined();
  });

  it('begins the message with the option', () =>
    expect(toCliError(reject({ retries: 'x' })).detail).toBe('--set retries: expected number, got string'));

  it('keeps fields that have no option', () =>
    expect(toCliError({ detail: 'key: no', field: 'key' })).toEqual({ detail: 'key: no', field: 'key' }));
});
