import { formatMetta, MettaSyntaxError, parseMetta } from './metta.js';

describe('parseMetta', () => {
  it('keeps quotes and escapes, and skips comments', () => {
    const text = '(: Likes Type) ; a comment (with "things)\n( Likes  "a \\"b\\""\n(Odd ")" "a;b"))';
    expect([...parseMetta(text)].map(formatMetta)).toEqual(['(: Likes Type)', '(Likes "a \\"b\\"" (Odd ")" "a;b"))']);
  });

  it.each([
    ['\n(Likes "a"', 2, 'a closing parenthesis is missing'],
    ['(Likes "a" "b"))', 1, ') is outside of an expression'],
    ['\n\nword', 3, 'word is outside of an expression'],
    ['(Likes "a\nb', 1, 'a closing quote is missing'],
    ['()', 1, 'an expression is empty'],
    ['('.repeat(65), 1, 'more than 64 parentheses are nested'],
  ])('refuses %j', (text, line, reason) => {
    expect(() => [...parseMetta(text)]).toThrow(new MettaSyntaxError(line, reason));
  });
});
