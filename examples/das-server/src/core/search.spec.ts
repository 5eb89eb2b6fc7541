import * as fc from 'fast-check';
import { AtomTable } from './atom-table.js';
import { formatMetta, parseMetta } from './metta.js';
import { parseQuery } from './query.js';
import { chooseLimits, search, type SearchLimits } from './search.js';

function startSearch(facts: string, query: string, limits: Partial<SearchLimits> = {}) {
  const table = new AtomTable();
  for (const fact of parseMetta(facts)) table.add(fact);
  return search(table, parseQuery(query), { ...chooseLimits(table), ...limits });
}

const listMatches = (...args: Parameters<typeof startSearch>): string[] =>
  [...startSearch(...args)].flat().map(({ expressions }) => expressions.map(({ metta }) => metta).join(' '));

const joinClauses = (clauses: readonly string[]): string => clauses.reduce((all, one) => `(and ${all} ${one})`);

describe('search', () => {
  it('finds the same answers as trying all values of the variables', async () => {
    const symbols = ['a', 'b', 'c'];
    const createExpression = (names: string[]) =>
      fc.array(fc.constantFrom(...names), { minLength: 2, maxLength: 3 }).map(formatMetta);
    const allFacts = fc.array(createExpression(symbols), { minLength: 10, maxLength: 30 });
    const pattern = createExpression([...symbols, '$x', '$y']).filter((text) => text.includes('$'));
    const allPatterns = fc.array(pattern, { minLength: 1, maxLength: 3 });
    await fc.assert(
      fc.property(allFacts, allPatterns, (facts, patterns) => {
        const fill = (x: string, y: string) => patterns.map((text) => text.replaceAll('$x', x).replaceAll('$y', y));
        const expected = symbols
          .flatMap((x) => symbols.map((y) => fill(x, y)))
          .filter((filled) => filled.every((text) => facts.includes(text)))
          .map((filled) => filled.join(' '));
        const found = listMatches(facts.join(' '), joinClauses(patterns));
        expect(found.sort()).toEqual([...new Set(expected)].sort());
      }),
    );
  });

  it.each([
    ['(Says $x (Likes $x $y))', ['(Says a (Likes a b))']],
    ['(Says b $what)', ['(Says b (Likes a b))', '(Says b no)']],
    ['(and (or (Old $x) (Tall $x)) (Says $x no))', ['(Tall b) (Says b no)']],
    ['(Says "a" $x)', []],
    ['($a $b $c $d)', []],
  ])('answers %s', (query, expected) => {
    const facts = '(Says a (Likes a b)) (Says b (Likes a b)) (Says b no) (Old a) (Tall b)';
    expect(listMatches(facts, query)).toEqual(expected);
  });

  const digits = Array.from({ length: 10 }, (_, digit) => `(N ${digit})`).join(' ');

  it('fails instead of cutting the answers at the limit', () => {
    expect(listMatches(digits, '(N $a)', { answersMax: 10 })).toHaveLength(10);
    expect(() => listMatches(digits, '(N $a)', { answersMax: 9 })).toThrow('limit of 9 answers');
  });

  it('interrupts and limits a search that finds nothing', () => {
    const chunks = startSearch(digits, joinClauses(['(N $a)', '(N $b)', '(N $c)', '(N $d)', '(M $a)']), {
      stepsMax: 5_000,
    });
    expect(chunks.next().value).toEqual([]);
    expect(() => [...chunks]).toThrow('limit of 5000 steps');
  });
});

describe('parseQuery', () => {
  it.each([
    ['must be one expression', ''],
    ['must be one expression', '(A $a) (B $a)'],
    ['exactly two clauses', '(or)'],
    ['exactly two clauses', '(and (A $a))'],
    ['(B b) needs a variable', '(and (A $a) (B b))'],
    ['must not contain the operator or', '(A (or $a $b))'],
    ['The clause $a must be an expression', '(and $a (A $a))'],
    ['at most 64 symbols', `(and ${'(A $a)'.repeat(21)})`],
    ['at most 2000 characters', `(A $${'a'.repeat(2_000)})`],
  ])('refuses a query with the reason "%s"', (reason, text) => {
    expect(() => parseQuery(text)).toThrow(reason);
  });
});
