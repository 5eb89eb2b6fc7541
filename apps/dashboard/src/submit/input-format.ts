/** The fields that say how files contain the items. An empty text means that the cluster detects the value. */
export interface FormatDraft {
  readonly format: '' | 'csv' | 'ndjson' | 'json' | 'lines';
  readonly delimiter: string;
  readonly header: '' | 'header' | 'no-header';
  readonly skipRows?: string;
  readonly sheet?: string;
  readonly encoding?: string;
}

export const detectedFormat: FormatDraft = { format: '', delimiter: '', header: '' };

/** The options for tables are only shown, and only sent, if the input can be a table. */
export const mayBeTable = ({ format }: FormatDraft): boolean => format === '' || format === 'csv';

/** Returns the field `input` of a submission. */
export function toInputFormat(draft: FormatDraft) {
  const { format, delimiter, header, skipRows, sheet, encoding } = draft;
  const table = {
    ...(delimiter !== '' && { delimiter }),
    ...(header !== '' && { header: header === 'header' }),
    ...(skipRows && { skipRows: Number(skipRows) }),
    ...(sheet && { sheet }),
  };
  return { format: format || 'auto', ...(mayBeTable(draft) && table), ...(encoding && { encoding }) };
}

/** Returns the words of a command line with the same effect. They are not quoted. */
export function toFormatWords(draft: FormatDraft): string[] {
  const { format, delimiter, header, skipRows, sheet, encoding } = toInputFormat(draft);
  return [
    ...(format === 'auto' ? [] : ['--format', format]),
    ...(delimiter === undefined ? [] : ['--colsep', delimiter]),
    ...(header === undefined ? [] : ['--header', header ? 'on' : 'off']),
    ...(skipRows === undefined ? [] : ['--set', `skip-rows=${skipRows}`]),
    ...(sheet === undefined ? [] : ['--set', `sheet=${sheet}`]),
    ...(encoding === undefined ? [] : ['--encoding', encoding]),
  ];
}
