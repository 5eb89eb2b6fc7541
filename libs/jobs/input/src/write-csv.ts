import { findDataField } from './core/csv-head.js';
import { guardFormula, hidesFormula, looksLikeFormula } from './core/formula-guard.js';
import { type TableFormat, type WriteOptions, TableError, isUnicode, toCellText } from './table-format.js';

/** `divisible` needs quotes only in a table with one column, because a reader could divide it into several. */
type Kind = 'plain' | 'divisible' | 'quoted';

/** Returns the format CSV or TSV. As in Postgres, null is an empty field, and an empty text is `""`. */
export function createCsvFormat(format: 'csv' | 'tsv', { form = {}, rawCells }: WriteOptions): TableFormat<Kind> {
  const delimiter = format === 'tsv' ? '\t' : form.hasSemicolons === true ? ';' : ',';
  const guard = rawCells === true ? (text: string) => text : guardFormula;
  // Many readers of tab-separated values know no quotes, so such a table has them only where they are unavoidable.
  const special = format === 'tsv' ? /^ *$|^"|[\t\r\n]/ : new RegExp(`^[ \\t]*$|["${delimiter}\\r\\n]`);
  const classifyText = (text: string): Kind => {
    if (special.test(text) || (rawCells !== true && hidesFormula(text))) return 'quoted';
    return format === 'csv' && /[,;\t]/.test(text) ? 'divisible' : 'plain';
  };
  return {
    groupChars: 64 * 1024,
    classify: (json) => classifyText(checkText(toCellText(json))),
    isGuarded: (json) => rawCells !== true && json.startsWith('"') && looksLikeFormula(toCellText(json)),
    open(columns, { hasBlankRow }) {
      const names = columns.map(({ name }) => guard(checkText(name)));
      checkNames(names, hasBlankRow);
      const formatCell = (json: string): string => {
        if (json === 'null') return '';
        const text = guard(toCellText(json));
        const kind = classifyText(text);
        return kind === 'quoted' || (kind === 'divisible' && names.length === 1) ? quote(text) : text;
      };
      // Quoted names show the delimiter, mark the row as a header, and show that quotes between tabs have a meaning.
      const isQuoted = areAmbiguous(names) || (format === 'tsv' && columns.some(({ kinds }) => kinds.has('quoted')));
      const formatLine = (fields: readonly string[]): string => fields.join(delimiter) + (form.hasCrlf ? '\r\n' : '\n');
      const mark = form.hasByteOrderMark === true ? '\ufeff' : '';
      const header = names.length === 0 ? [] : [mark + formatLine(isQuoted ? names.map(quote) : names)];
      return {
        write: (rows) =>
          Buffer.from([...header.splice(0), ...rows.map((row) => formatLine(row.map(formatCell)))].join('')),
        finish: () => new Uint8Array(),
      };
    },
  };
}

const quote = (text: string): string => `"${text.replaceAll('"', '""')}"`;

const areAmbiguous = (names: readonly string[]): boolean =>
  names.some((name) => /^[\s#]|[",;|\t\r\n]| $/.test(name)) || findDataField(names) !== undefined;

function checkNames(names: readonly string[], hasBlankRow: boolean): void {
  if (hasBlankRow && names.length === 1)
    throw new TableError('a row has only null, and readers would skip its empty line');
  if (/^sep=/i.test(names[0] ?? ''))
    throw new TableError('the first name begins with sep=, which declares a delimiter');
}

function checkText(text: string): string {
  if (isUnicode(text) && !text.includes('\0')) return text;
  throw new TableError(`${JSON.stringify(text.slice(0, 100))} contains a NUL character or a lone surrogate`);
}
