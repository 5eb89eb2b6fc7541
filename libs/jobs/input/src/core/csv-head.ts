/** Characters that can separate the fields of a table if the user names none. */
export const delimiters = ['\t', ',', ';'] as const;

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

/** Returns a delimiter that divides all lines of a table, if the assumed delimiter leaves only one column. */
export function findOtherDelimiter(lines: readonly string[], assumed: string): string | undefined {
  const [first] = lines;
  const divides = (delimiter: string): boolean => first !== undefined && splitFields(first, delimiter).length > 1;
  if (lines.length < 2 || divides(assumed)) return undefined;
  return [...delimiters, '|'].find((delimiter) => divides(delimiter) && hasEvenRows(lines, delimiter));
}

/** Returns whether tab-separated text has quotes, and all of them enclose fields. Excel saves a field with a comma in that way. */
export function hasOnlyEnclosingQuotes(head: string, isWhole: boolean): boolean {
  const rest = head.replaceAll(/(?<![^\t\r\n])"(?:[^"]|"")*"(?![^\t\r\n])/g, '');
  const stray = rest.indexOf('"');
  const isCut = !isWhole && /^"(?:[^"]|"")*$/.test(rest.slice(stray));
  return rest !== head && (stray < 0 || isCut);
}

/**
 * Returns whether the lines are a table. A table has at least two rows, all with the same number of fields. Its first row has at least
 * three distinct names.
 */
export function looksLikeTable(lines: readonly string[]): boolean {
  if (findDeclaredDelimiter(lines[0]) !== undefined) return true;
  const [delimiter = ','] = findDelimiters(lines);
  const names = splitFields(lines[0] ?? '', delimiter)
    .map((name) => name.trim())
    .filter((name) => name !== '');
  if (lines.length < 2 || names.length < fieldsMin || new Set(names).size < names.length) return false;
  return names.every((name) => /^"?\p{L}/u.test(name)) && hasEvenRows(lines, delimiter);
}

/** Maximum number of lines above a table in a file whose name does not show its format. */
const titleLinesMax = 10;

/** Returns whether a table follows a few other lines. It must have names above numbers, because the end of any text can look like a table. */
export function looksLikeTitledTable(lines: readonly string[]): boolean {
  return lines.slice(1, titleLinesMax + 1).some((line, at) =>
    delimiters.some((delimiter) => {
      const [names = [], values = []] = [line, lines[at + 2] ?? ''].map((one) => splitFields(one, delimiter));
      const isHeader = values.some(isNumeric) && !names.some(isNumeric) && names.length >= fieldsMin;
      return isHeader && lines.length > at + 3 && looksLikeTable(lines.slice(at + 1));
    }),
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

export const isNumeric = (field: string): boolean => numeric.test(field);
export const isMissingValue = (field: string): boolean => missingValue.test(field);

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
  let isAtStart = true;
  for (const char of line) {
    if (isAtStart) canQuote = char === '"' && delimiter !== '\t';
    if (char === '"' && canQuote) isQuoted = !isQuoted;
    isAtStart = (char === delimiter && !isQuoted) || (isAtStart && char === ' ');
    if (char === delimiter && !isQuoted) fields.push('');
    else fields[fields.length - 1] += char;
  }
  return fields;
}
