import { formatMembers, listElements, listMembers } from './json-text.js';

/** Results with ever new keys would make a table grow quadratically. Further fields share the column `$more`. */
const columnsMax = 2_000;
const errorField = '$error';

type Fields = Map<string, string>;

/** A column, with the kinds of the cells that occur in it. */
export interface Column<Kind> {
  readonly name: string;
  readonly kinds: ReadonlySet<Kind>;
}

/**
 * Arranges items and results in columns. A result that is a list of objects has a row for each object. Cells are JSON texts. A file
 * begins with its columns, so {@link learn} must see every pair before the other methods are called.
 */
export class Table<Kind> {
  /** True if all cells of some row are null. */
  hasBlankRow = false;
  rowCount = 0;
  readonly #items = new Map<string, Set<Kind>>();
  readonly #results = new Map<string, Set<Kind>>();
  /** The fields of results that need a column, because they do not always repeat a field of the item. */
  readonly #own = new Set<string>();
  #guardedItems = 0;
  /** For each field of the results, the number of guarded cells. */
  readonly #guardedResults = new Map<string, number>();
  #hasMore = false;
  #hasRowLists = false;
  #hasEmptyLists = false;
  #resultNames: string[] | undefined;

  /** `classify` returns what a file format must know about a cell that is not null. The table counts the cells that `isGuarded` accepts. */
  constructor(
    private readonly classify: (json: string, itemField?: string) => Kind,
    private readonly isGuarded: (json: string) => boolean = () => false,
  ) {}

  learn(pair: Pair): void {
    const item = toFields(pair.item, 'item');
    for (const [name, json] of item) this.#add(this.#items, name, json);
    const rows = listObjects(pair.result);
    const count = rows?.length || 1;
    this.rowCount += count;
    for (const [name, json] of item) if (this.#items.has(name) && this.isGuarded(json)) this.#guardedItems += count;
    if (rows?.length === 0) this.#hasEmptyLists = true;
    else if (rows !== undefined) this.#hasRowLists = true;
    for (const row of rows ?? [pair.result]) this.#learnResult(item, toResultFields(row));
  }

  listColumns(): Column<Kind>[] {
    const columns = new Map(this.#items);
    const add = (name: string, kinds?: Iterable<Kind>) =>
      columns.set(
        renameField(name, (taken) => columns.has(taken)),
        new Set(kinds),
      );
    for (const name of this.#listResultNames()) add(name, this.#results.get(name));
    if (this.#hasMore) add('$more', [this.classify('{}')]);
    return Array.from(columns, ([name, kinds]) => ({ name, kinds }));
  }

  /** Returns the number of guarded cells, including the names of the columns. */
  countGuarded(): number {
    const names = this.listColumns().filter(({ name }) => this.isGuarded(JSON.stringify(name)));
    const ofResults = this.#listResultNames().map((name) => this.#guardedResults.get(name) ?? 0);
    return ofResults.reduce((sum, count) => sum + count, this.#guardedItems + names.length);
  }

  /** Yields the cells of each row of a pair. A missing field is null. An item keeps its row if its result is an empty list. */
  *listRows(pair: Pair): Generator<string[], void> {
    const item = toFields(pair.item, 'item');
    const first = Array.from(this.#items.keys(), (name) => item.get(name) ?? 'null');
    const rows = (this.#hasRowLists ? listObjects(pair.result) : undefined) ?? [pair.result];
    for (const row of rows.length === 0 && pair.item !== undefined ? ['{}'] : rows) {
      const result = toResultFields(row);
      const cells = [...first, ...this.#listResultNames().map((name) => result.get(name) ?? 'null')];
      yield this.#hasMore ? [...cells, this.#formatMore(item, result)] : cells;
    }
  }

  #learnResult(item: Fields, result: Fields): void {
    this.hasBlankRow ||= isBlank(result) && isBlank(item);
    for (const [name, json] of result) {
      this.#add(this.#results, name, json);
      if (!this.#results.has(name)) continue;
      if (item.get(name) !== json) this.#own.add(name);
      if (this.isGuarded(json)) this.#guardedResults.set(name, (this.#guardedResults.get(name) ?? 0) + 1);
    }
  }

  #add(columns: Map<string, Set<Kind>>, name: string, json: string): void {
    if (!columns.has(name) && this.#items.size + this.#results.size < columnsMax) columns.set(name, new Set());
    this.#hasMore ||= !columns.has(name);
    if (json !== 'null') columns.get(name)?.add(this.classify(json, columns === this.#items ? name : undefined));
  }

  #listResultNames(): string[] {
    if (this.#resultNames !== undefined) return this.#resultNames;
    // Only the other results show whether an empty list is a list of rows or a value.
    if (this.#hasEmptyLists && !this.#hasRowLists) this.#learnResult(new Map(), toResultFields('[]'));
    const names = [...this.#results.keys()].filter((name) => this.#own.has(name) && name !== errorField);
    return (this.#resultNames = this.#results.has(errorField) ? [...names, errorField] : names);
  }

  #formatMore(item: Fields, result: Fields): string {
    return formatMembers([
      ...[...item].filter(([name]) => !this.#items.has(name)),
      ...[...result].filter(([name]) => !this.#results.has(name)),
    ]);
  }
}

const isBlank = (fields: Fields): boolean => [...fields.values()].every((json) => json === 'null');

/** Returns the elements of a list that contains only objects, and undefined for any other value. */
function listObjects(json: string): string[] | undefined {
  const elements = /^\s*\[\s*[{\]]/.test(json) ? listElements(json) : undefined;
  return elements?.every((element) => element.startsWith('{')) ? elements : undefined;
}

/** A tolerated failure shows only its message. */
function toResultFields(json: string): Fields {
  const fields = toFields(json, 'result');
  const message = listMembers(fields.get(errorField) ?? '')?.get('message');
  return message === undefined ? fields : fields.set(errorField, message);
}

/* Combines items and their results to rows. Values stay JSON text, so that numbers keep all digits. */

/** The JSON texts of a result and its item. `item` is undefined if the result belongs to no single item. */
export interface Pair {
  readonly item: string | undefined;
  readonly result: string;
}

/** Returns the fields of a value. A value that is no object has one field. */
const toFields = (json: string | undefined, name: string): Fields =>
  json === undefined ? new Map<string, string>() : (listMembers(json) ?? new Map([[name, json.trim()]]));

/** Returns a name for a field of a result that no other field has. */
function renameField(name: string, isTaken: (name: string) => boolean): string {
  while (isTaken(name)) name = `result.${name}`;
  return name;
}

/** Returns a line of NDJSON. If the item has a field of the result with another value, the field of the result is called `result.NAME`. */
export function formatRow({ item, result }: Pair): string {
  const row = toFields(item, 'item');
  for (const [name, text] of toFields(result, 'result'))
    if (row.get(name) !== text)
      row.set(
        renameField(name, (taken) => row.has(taken)),
        text,
      );
  return `${formatMembers(row)}\n`;
}
