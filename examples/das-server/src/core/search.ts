import type { Atom, AtomSource } from './atom-table.js';
import type { Term } from './metta.js';
import { isVariable, type Query, QueryError } from './query.js';

/** One way in which a query matches. */
export interface Answer {
  /** The values of the variables, by their names with `$`. */
  readonly assignment: ReadonlyMap<string, Atom>;
  /** The expressions that match the patterns, from left to right. */
  readonly expressions: readonly Atom[];
}

export interface SearchLimits {
  readonly answersMax: number;
  /** A step reads an index, or compares a pattern with an expression. */
  readonly stepsMax: number;
}

/** A real server sends this many answers in one message. */
export const answersPerChunk = 100;
/** After this many steps, the caller can serve other requests. */
const stepsPerTurn = 2_000;

/** Returns limits within which one pattern can match the whole table, while a product of several patterns ends early. */
export function chooseLimits(table: AtomSource): SearchLimits {
  const answersMax = Math.max(100_000, table.expressionCount);
  return { answersMax, stepsMax: 10 * answersMax };
}

/**
 * Yields the first `wanted` answers in chunks, always in the same order. It also yields an empty chunk at regular intervals, so that a
 * search without answers does not block its caller.
 * @throws QueryError if the search exceeds a limit.
 */
export function* search(table: AtomSource, query: Query, limits: SearchLimits, wanted = Infinity): Generator<Answer[]> {
  const chunk: Answer[] = [];
  let answers = 0;
  let steps = 0;
  for (const answer of solve(table, [query], { assignment: new Map(), expressions: [] })) {
    if (answer === undefined) {
      steps += 1;
      if (steps > limits.stepsMax) throw createLimitError(`${limits.stepsMax} steps`);
      if (steps % stepsPerTurn === 0) yield [];
      continue;
    }
    answers += 1;
    if (answers > limits.answersMax) throw createLimitError(`${limits.answersMax} answers`);
    chunk.push(answer);
    if (answers === wanted) break;
    if (chunk.length === answersPerChunk) yield chunk.splice(0);
  }
  yield chunk;
}

const createLimitError = (limit: string): QueryError =>
  new QueryError(`The query exceeds the limit of ${limit}. Use fewer patterns, or let them share variables.`);

/** Yields each extension of `partial` that meets all goals, by backtracking. It yields `undefined` for each step. */
function* solve(table: AtomSource, [goal, ...rest]: readonly Query[], partial: Answer): Generator<Answer | undefined> {
  if (goal === undefined) {
    yield partial;
  } else if (goal.kind === 'pattern') {
    yield undefined;
    const known = goal.elements.map((element) => findValue(table, element, partial));
    for (const candidate of table.listCandidates(known)) {
      yield undefined;
      const assignment = new Map(partial.assignment);
      if (!match(goal.elements, candidate, assignment)) continue;
      yield* solve(table, rest, { assignment, expressions: [...partial.expressions, candidate] });
    }
  } else if (goal.kind === 'and') {
    yield* solve(table, [...goal.clauses, ...rest], partial);
  } else {
    for (const clause of goal.clauses) yield* solve(table, [clause, ...rest], partial);
  }
}

/** Returns the atom for which a symbol or an assigned variable stands. */
function findValue(table: AtomSource, term: Term, { assignment }: Answer): Atom | undefined {
  if (typeof term !== 'string') return undefined;
  return isVariable(term) ? assignment.get(term) : table.find(term);
}

/** Returns whether a pattern matches an atom, and adds the values of its new variables to `assignment`. */
function match(pattern: Term, atom: Atom, assignment: Map<string, Atom>): boolean {
  if (typeof pattern !== 'string') {
    if (pattern.length !== atom.elements.length) return false;
    return pattern.every((element, position) => {
      const value = atom.elements[position];
      return value !== undefined && match(element, value, assignment);
    });
  }
  if (!isVariable(pattern)) return pattern === atom.metta;
  if (!assignment.has(pattern)) assignment.set(pattern, atom);
  return assignment.get(pattern) === atom;
}
