import { resolveLanguage } from './language.js';
import type { UsageError } from './parse.js';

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
