import { createHash } from 'node:crypto';
import { formatMetta, type Term } from './metta.js';

/** A symbol or an expression. A table has one object for each atom, so `===` compares atoms. */
export interface Atom {
  /** The ID of the atom, which is the same on every DAS server. */
  readonly handle: string;
  readonly metta: string;
  /** A symbol has no elements. */
  readonly elements: readonly Atom[];
  /** The number of atoms that the table had before this one. */
  readonly serial: number;
}

/** The part of a table that a search reads. */
export type AtomSource = Pick<AtomTable, 'expressionCount' | 'find' | 'listCandidates'>;

/** The expressions with one number of elements, also by the element at each position. */
interface Index {
  readonly all: Atom[];
  readonly byElement: Map<Atom, Atom[]>[];
}

const computeMd5 = (text: string): string => createHash('md5').update(text).digest('hex');
const expressionHash = computeMd5('Expression');

/** A knowledge base in memory. It lists expressions in the order in which they were added. */
export class AtomTable {
  readonly #atoms = new Map<string, Atom>();
  readonly #indexes = new Map<number, Index>();
  #expressionCount = 0;

  get expressionCount(): number {
    return this.#expressionCount;
  }

  /** Adds a term and all terms in it. Adding a term twice has no effect. */
  add(term: Term): Atom {
    const metta = formatMetta(term);
    let atom = this.find(metta);
    if (atom !== undefined) return atom;
    if (typeof term === 'string') {
      atom = { handle: computeMd5(`Symbol ${term}`), metta, elements: [], serial: this.#atoms.size };
    } else {
      const elements = term.map((element) => this.add(element));
      const handles = [expressionHash, ...elements.map(({ handle }) => handle)];
      atom = { handle: computeMd5(handles.join(' ')), metta, elements, serial: this.#atoms.size };
      this.#addToIndex(atom);
    }
    this.#atoms.set(metta, atom);
    return atom;
  }

  /** Returns the atom with this MeTTa text. */
  find(metta: string): Atom | undefined {
    return this.#atoms.get(metta);
  }

  /**
   * Returns the shortest list of an index that contains all expressions with these elements. It can contain others too. `undefined`
   * stands for any element.
   */
  listCandidates(elements: readonly (Atom | undefined)[]): readonly Atom[] {
    const index = this.#indexes.get(elements.length);
    if (index === undefined) return [];
    return elements
      .map((element, position) => (element ? (index.byElement[position]?.get(element) ?? []) : index.all))
      .reduce((shortest, list) => (list.length < shortest.length ? list : shortest));
  }

  /** Returns a view that lacks the expressions that are added later. */
  createSnapshot(): AtomSource {
    const { size } = this.#atoms;
    return {
      expressionCount: this.#expressionCount,
      find: (metta) => this.find(metta),
      listCandidates: (elements) => this.listCandidates(elements).filter(({ serial }) => serial < size),
    };
  }

  #addToIndex(expression: Atom): void {
    const index = this.#indexes.get(expression.elements.length) ?? { all: [], byElement: [] };
    this.#indexes.set(expression.elements.length, index);
    this.#expressionCount += 1;
    index.all.push(expression);
    for (const [position, element] of expression.elements.entries()) {
      const lists = (index.byElement[position] ??= new Map<Atom, Atom[]>());
      const list = lists.get(element) ?? [];
      list.push(expression);
      lists.set(element, list);
    }
  }
}
