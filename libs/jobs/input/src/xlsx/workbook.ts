/* Reads what the sheets of a workbook share: their list, the number formats and the texts. */
import { posix } from 'node:path';
import { sheetLimits, unescapeCell } from '../core/sheet-cells.js';
import { type Archive, workbookLimits } from './archive.js';
import { type NumberStyle, toNumberStyle } from './number-formats.js';

export interface Sheet {
  readonly name: string;
  readonly path: string;
  readonly isHidden: boolean;
}

export interface Workbook {
  readonly archive: Archive;
  readonly sheets: readonly Sheet[];
  /** True if dates count from 1904, as in old workbooks of a Mac. */
  readonly isFrom1904: boolean;
  /** True if the program that wrote the file did not calculate its formulas. XlsxWriter stores 0 as each result. */
  readonly hasStaleResults: boolean;
  readonly styles: readonly NumberStyle[];
  readonly texts: SharedTexts;
}

/** Texts in one buffer. Millions of short strings would need several times as much memory. */
class SharedTexts {
  #bytes = Buffer.alloc(1_024);
  readonly #ends = [0];

  add(text: string): void {
    const start = this.#ends.at(-1) ?? 0;
    const end = start + Buffer.byteLength(text);
    if (end > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], Math.ceil(1.5 * end));
    this.#bytes.write(text, start);
    this.#ends.push(end);
  }

  /** Returns a text in which each character stands for one byte. @throws Error if there is no such text. */
  get(index: number): string {
    const start = this.#ends[index];
    const end = this.#ends[index + 1];
    if (start === undefined || end === undefined) throw new Error(`it has no text ${index}`);
    return this.#bytes.toString('latin1', start, end);
  }
}

const createLengthError = (): Error => new Error(`a cell has more than ${sheetLimits.cellChars} characters`);

/** Collects the text of a cell, which can consist of runs with different fonts. Omits the pronunciation of Japanese text. */
export class TextRuns {
  #text = '';
  #isPhonetic = false;
  #isInText = false;

  /** Call this at the beginning and at the end of each element. */
  setOpen(name: string, isOpen: boolean): void {
    if (name === 'rPh') this.#isPhonetic = isOpen;
    this.#isInText = isOpen && (name === 't' || name === 'v') && !this.#isPhonetic;
  }

  add(text: string): void {
    if (this.#isInText) this.#text += text;
    if (this.#text.length > workbookLimits.otherBytes) throw createLengthError();
  }

  take(): string {
    const text = this.#text.includes('_x') ? unescapeCell(this.#text) : this.#text;
    this.#text = '';
    if (text.length > sheetLimits.cellChars) throw createLengthError();
    return text;
  }
}

/** Reads a workbook without its rows. Yields no bytes, but shows its progress in that way. @throws the errors of the archive. */
export async function* openWorkbook(archive: Archive): AsyncGenerator<Uint8Array, Workbook> {
  const findPath = (all: readonly Relation[], type: string) => all.find((one) => one.type === type)?.path;
  const path = findPath(await readRelations(archive, ''), 'officeDocument') ?? 'xl/workbook.xml';
  if (!/workbook[^/]*\.xml$/i.test(path)) throw new Error('it is another kind of document');
  const relations = await readRelations(archive, path);
  const [stylesPath, textsPath] = ['styles', 'sharedStrings'].map((type) => findPath(relations, type));
  const texts = new SharedTexts();
  const workbook = { archive, texts, ...(await readSheets(archive, path, relations)) };
  if (textsPath !== undefined) for await (const _ of readTexts(archive, textsPath, texts)) yield new Uint8Array();
  return { ...workbook, styles: stylesPath === undefined ? [] : await readStyles(archive, stylesPath) };
}

interface Relation {
  readonly id: string;
  readonly type: string;
  readonly path: string;
}

/** Returns the files to which a file refers. The empty path stands for the archive itself. */
async function readRelations(archive: Archive, path: string): Promise<Relation[]> {
  const { dir, base } = posix.parse(path);
  const relations: Relation[] = [];
  await archive.read(posix.join(dir, '_rels', `${base}.rels`), {
    open(name, { Id: id = '', Type: type = '', Target: target = '' }) {
      if (name === 'Relationship')
        relations.push({ id, type: posix.basename(type), path: posix.resolve('/', dir, target).slice(1) });
    },
  });
  return relations;
}

/** Returns the value of a boolean in XML. Some programs write `True`. */
export const isTrue = (text = ''): boolean => /^\s*(?:1|true)\s*$/i.test(text);

async function readSheets(archive: Archive, path: string, relations: readonly Relation[]) {
  const paths = new Map(relations.filter(({ type }) => type === 'worksheet').map((one) => [one.id, one.path]));
  const sheets = new Map<string, Sheet>();
  let isFrom1904 = false;
  let hasStaleResults = false;
  await archive.read(path, {
    open(element, { name = '', state = 'visible', date1904, fullCalcOnLoad, ...others }) {
      if (element === 'workbookPr') isFrom1904 ||= isTrue(date1904);
      if (element === 'calcPr') hasStaleResults = isTrue(fullCalcOnLoad);
      const id = Object.entries(others).find(([key]) => key.endsWith(':id'))?.[1];
      const own = element === 'sheet' ? paths.get(id ?? '') : undefined;
      if (own !== undefined) sheets.set(own.toLowerCase(), { name, path: own, isHidden: state !== 'visible' });
    },
  });
  return { sheets: [...sheets.values()], isFrom1904, hasStaleResults };
}

async function readStyles(archive: Archive, path: string): Promise<NumberStyle[]> {
  const declared = new Map<number, NumberStyle>();
  const styles: NumberStyle[] = [];
  let list = '';
  await archive.read(path, {
    open(name, { numFmtId, formatCode = '' }) {
      const id = Number(numFmtId ?? 0);
      if (['numFmts', 'cellStyleXfs', 'cellXfs', 'dxfs'].includes(name)) list = name;
      // Excel permits 255 characters in a format.
      if (name === 'numFmt' && list === 'numFmts') declared.set(id, toNumberStyle(formatCode.slice(0, 255)));
      if (name === 'xf' && list === 'cellXfs') styles.push(declared.get(id) ?? toNumberStyle(id));
    },
  });
  return styles;
}

function readTexts(archive: Archive, path: string, texts: SharedTexts): AsyncGenerator<void, void> {
  const runs = new TextRuns();
  return archive.parse(path, workbookLimits.textBytes, {
    open: (name) => runs.setOpen(name, true),
    text: (text) => runs.add(text),
    close(name) {
      runs.setOpen(name, false);
      if (name === 'si') texts.add(runs.take());
    },
  });
}
