import { formatMetta, parseMetta, type Term } from './metta.js';

/** A pattern is an expression that can contain variables, such as `$a`. */
export type Query =
  | { readonly kind: 'pattern'; readonly elements: readonly Term[] }
  | { readonly kind: 'and' | 'or'; readonly clauses: readonly Query[] };

/** Thrown if a query is invalid or exceeds a limit. Its execution ends with this message. */
export class QueryError extends Error {
  override readonly name = 'QueryError';
}

/** The operators of a real server that this one does not implement. */
const missingOperators = ['andnot', 'chain'];
const operators = ['and', 'or', ...missingOperators];
/** Maximum number of symbols and expressions in a query. It limits the depth of the search and the size of an answer. */
const termsMax = 64;
/** Maximum length of a query. Every answer repeats the names of the variables. */
const charactersMax = 2_000;

/**
 * Parses a query such as `(and (Inheritance $a $b) (Inheritance $b "animal"))`.
 * @throws MettaSyntaxError, QueryError
 */
export function parseQuery(text: string): Query {
  if (text.length > charactersMax) throw new QueryError(`A query can have at most ${charactersMax} characters.`);
  // A real server does this replacement too, even inside a string.
  const [expression, ...others] = parseMetta(text.replaceAll('%', '$'));
  if (expression === undefined || others.length > 0)
    throw new QueryError('A query must be one expression. Combine several with (and …) or (or …).');
  if (countTerms(expression) > termsMax)
    throw new QueryError(`A query can have at most ${termsMax} symbols and expressions.`);
  return toQuery(expression);
}

const countTerms = (term: Term): number =>
  typeof term === 'string' ? 1 : term.reduce((sum, element) => sum + countTerms(element), 1);

function toQuery(term: Term): Query {
  if (typeof term === 'string') throw new QueryError(`The clause ${term} must be an expression in parentheses.`);
  const [head, ...clauses] = term;
  if (typeof head === 'string' && missingOperators.includes(head))
    throw new QueryError(
      `This stand-in lacks the operators ${missingOperators.join(' and ')}. Send the query to a real DAS server.`,
    );
  if (head !== 'and' && head !== 'or') return toPattern(term);
  if (clauses.length !== 2)
    throw new QueryError(`(${head} …) takes exactly two clauses. Nest further ones, as in (${head} A (${head} B C)).`);
  return { kind: head, clauses: clauses.map(toQuery) };
}

const listSymbols = (term: Term): string[] => (typeof term === 'string' ? [term] : term.flatMap(listSymbols));

export const isVariable = (symbol: string): boolean => symbol.startsWith('$');

/** Refuses the patterns that a real server refuses. */
function toPattern(elements: readonly Term[]): Query {
  const symbols = listSymbols(elements);
  const operator = symbols.find((symbol) => operators.includes(symbol));
  if (operator !== undefined)
    throw new QueryError(`The pattern ${formatMetta(elements)} must not contain the operator ${operator}.`);
  if (!symbols.some(isVariable))
    throw new QueryError(`The pattern ${formatMetta(elements)} needs a variable, such as $a.`);
  return { kind: 'pattern', elements };
}
