/** Characters that can separate the fields of a table if the user names none. */
const delimiters = ['\t', ',', ';'] as const;

/**
 * If the name of a file does not end in .csv or .tsv, the file counts as a table only if it has at least this many fields per line. With a
 * minimum of two, sentences with one comma would look like a table.
 */
const fieldsMin = 3;

/** Returns the delimiter that a first line such as `sep=;` declares. This line is a convention of Excel. */
export const findDeclaredDelimiter = (firstLine = ''): string | undefined => /^("?)sep=([^"])\1$/i.exec(firstLine)?.[2];

/**
 * Returns the delimiters that divide all lines into the same number of fields. A tab excludes the others, because values rarely contain
 * tabs. If no delimiter fits all lines, returns the one that divides the first line into the most fields.
 */
export function findDelimiters(lines: readonly string[]): string[] {
  const [first = ''] = lines;
  const count = (delimiter: string): number => splitFields(first, delimiter).length;
  const fitting = delimiters.filter((delimiter) => count(delimiter) > 1 && hasEvenRows(lines, delimiter));
  if (fitting.length > 0) return fitting[0] === '\t' ? ['\t'] : fitting;
  return [delimiters.reduce((best, next) => (count(next) > count(best) ? next : best), ',')];
}

/**
 * Returns whether the lines are a table. A table has at least two rows, all with the same number of fields. Its first row has at least
 * three distinct names.
 */
export function looksLikeTable(lines: readonly string[]): boolean {
  if (findDeclaredDelimiter(lines[0]) !== undefined) return true;
  const [delimiter = ','] = findDelimiters(lines);
  const names = splitFields(lines[0] ?? '', delimiter).filter((name) => name !== '');
  if (lines.length < 2 || names.length < fieldsMin || new Set(names).size < names.length) return false;
  return names.every((name) => /^"?\p{L}/u.test(name)) && hasEvenRows(lines, delimiter);
}

/** Returns the fields of the first row, without their quotes. */
export function listNames(lines: readonly string[]): string[] {
  const declared = findDeclaredDelimiter(lines[0]);
  const [first = ''] = lines.slice(declared === undefined ? 0 : 1);
  const [delimiter = ','] = declared ?? findDelimiters(lines);
  return splitFields(first, delimiter).map((name) =>
    /^".*"$/.test(name) ? name.slice(1, -1).replaceAll('""', '"') : name,
  );
}

/** Matches a row in which every field has quotes. The group is the delimiter, if the row has several fields. */
export const quotedRow = /^(?:"[^"]*")+(?:([\t,;])(?:"[^"]*")+)*(?:\r?\n|$)/;

/** Returns whether all fields of the first row have quotes, unlike those of the second row. Such a row contains names. */
export const hasMarkedNames = (head: string): boolean => {
  const rest = head.replace(quotedRow, '');
  return rest !== head && rest !== '' && !quotedRow.test(rest);
};

/** Matches numbers, dates and times. */
const numeric = /^\s*[-+]?[.,]?\d[\d.,:/+\- eETZ]*$/;
/** Matches mail addresses and URLs. */
const address = /\w@\w|\w:\/\//;
const missingValue = /^(n\/?a|nan|null|none|-|)$/i;

/**
 * Returns a field of the first row that looks like data instead of a name. Returns undefined if no field does, or if a word above a number
 * shows that the row contains names.
 */
export function findDataField(first: readonly string[], second: readonly string[] = []): string | undefined {
  const isName = (field: string, at: number): boolean =>
    !numeric.test(field) && !missingValue.test(field) && numeric.test(second[at] ?? '');
  return first.some(isName) ? undefined : first.find((field) => numeric.test(field) || address.test(field));
}

function hasEvenRows(lines: readonly string[], delimiter: string): boolean {
  return new Set(lines.map((line) => splitFields(line, delimiter).length)).size === 1;
}

/** Splits a line at the delimiters that are not in a quoted field. */
function splitFields(line: string, delimiter: string): string[] {
  const fields = [''];
  let canQuote = false;
  let isQuoted = false;
  for (const char of line) {
    if (fields.at(-1) === '') canQuote = char === '"' && delimiter !== '\t';
    if (char === '"' && canQuote) isQuoted = !isQuoted;
    if (char === delimiter && !isQuoted) fields.push('');
    else fields[fields.length - 1] += char;
  }
  return fields;
}
