import { findDataField } from './core/csv-head.js';
import { TableError, type TableFormat, isUnicode } from './table-format.js';

/** Returns the format CSV or TSV. As in Postgres, null is an empty field, and an empty text is `""`. */
export function createCsvFormat(delimiter: ',' | '\t'): TableFormat<'plain' | 'quoted'> {
  // Many readers of tab-separated values know no quotes, so such a table has them only where they are unavoidable.
  const special = delimiter === ',' ? /^$|[",\r\n]/ : /^$|^"|[\t\r\n]/;
  const formatCell = (json: string): string => {
    if (json === 'null') return '';
    const text = toText(json);
    return special.test(text) ? quote(text) : text;
  };
  return {
    groupChars: 64 * 1024,
    classify: (json) => (special.test(checkText(toText(json))) ? 'quoted' : 'plain'),
    open(columns, hasBlankRow) {
      const names = columns.map(({ name }) => checkText(name));
      if (hasBlankRow && names.length === 1)
        throw new TableError('a row has only null, and readers would skip its empty line');
      if (/^sep=/i.test(names[0] ?? ''))
        throw new TableError('the first name begins with sep=, which declares a delimiter');
      // Quoted names tell a reader the delimiter, that the row is no data, and that quotes between tabs have a meaning.
      const isQuoted = areAmbiguous(names) || (delimiter === '\t' && columns.some(({ kinds }) => kinds.has('quoted')));
      const header = names.length === 0 ? [] : [isQuoted ? names.map(quote) : names];
      return {
        write: (rows) =>
          Buffer.from(
            [...header.splice(0), ...rows.map((row) => row.map(formatCell))]
              .map((row) => `${row.join(delimiter)}\n`)
              .join(''),
          ),
        finish: () => new Uint8Array(),
      };
    },
  };
}

const toText = (json: string): string => (json.startsWith('"') ? (JSON.parse(json) as string) : json);

const quote = (text: string): string => `"${text.replaceAll('"', '""')}"`;

const areAmbiguous = (names: readonly string[]): boolean =>
  names.some((name) => /^\s|[",;\t\r\n]/.test(name)) || findDataField(names) !== undefined;

function checkText(text: string): string {
  if (isUnicode(text) && !text.includes('\0')) return text;
  throw new TableError(`${JSON.stringify(text.slice(0, 100))} contains a NUL character or a lone surrogate`);
}
