/** A symbol as it is written, including its quotes, or an expression as the list of its elements. */
export type Term = string | readonly Term[];

/** Thrown for text that is not MeTTa. */
export class MettaSyntaxError extends Error {
  constructor(line: number, reason: string) {
    super(`Invalid MeTTa in line ${line}: ${reason}.`);
    this.name = 'MettaSyntaxError';
  }
}

/** Maximum nesting depth of parentheses. It prevents a stack overflow in the functions that walk a term. */
const depthMax = 64;
const tokenPattern = /\s+|;[^\n]*|[()]|"(?:[^"\\]|\\.)*"|[^\s()";]+/gsy;

/**
 * Yields the top-level expressions of a text, such as `(Similarity "human" "monkey")`. `;` starts a comment.
 * @throws MettaSyntaxError
 */
export function* parseMetta(text: string): Generator<readonly Term[]> {
  const open: { elements: Term[]; line: number }[] = [];
  for (const { token, line } of readTokens(text)) {
    const current = open.at(-1);
    if (token === '(') {
      if (open.length === depthMax) throw new MettaSyntaxError(line, `more than ${depthMax} parentheses are nested`);
      const elements: Term[] = [];
      current?.elements.push(elements);
      open.push({ elements, line });
    } else if (current === undefined) {
      throw new MettaSyntaxError(line, `${token} is outside of an expression`);
    } else if (token === ')') {
      if (current.elements.length === 0) throw new MettaSyntaxError(line, 'an expression is empty');
      open.pop();
      if (open.length === 0) yield current.elements;
    } else {
      current.elements.push(token);
    }
  }
  if (open[0] !== undefined) throw new MettaSyntaxError(open[0].line, 'a closing parenthesis is missing');
}

function* readTokens(text: string): Generator<{ token: string; line: number }> {
  let line = 1;
  let end = 0;
  for (const [token] of text.matchAll(tokenPattern)) {
    if (!/^[\s;]/.test(token)) yield { token, line };
    line += token.split('\n').length - 1;
    end += token.length;
  }
  if (end < text.length) throw new MettaSyntaxError(line, 'a closing quote is missing');
}

/** Returns the MeTTa text of a term, with one space between elements. */
export const formatMetta = (term: Term): string =>
  typeof term === 'string' ? term : `(${term.map(formatMetta).join(' ')})`;
