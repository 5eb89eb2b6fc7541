/** The fields that say how files contain the items. An empty text means that the cluster detects the value. */
export interface FormatDraft {
  readonly format: '' | 'csv' | 'ndjson' | 'json' | 'lines';
  readonly delimiter: string;
  readonly header: '' | 'header' | 'no-header';
}

export const detectedFormat: FormatDraft = { format: '', delimiter: '', header: '' };

/** Returns the field `input` of a submission. The header and the delimiter are only shown, and only sent, for tables. */
export function toInputFormat({ format, delimiter, header }: FormatDraft) {
  if (format !== 'csv') return { format: format || 'auto' };
  return { format, ...(delimiter !== '' && { delimiter }), ...(header !== '' && { header: header === 'header' }) };
}

/** Returns the words of a command line with the same effect. They are not quoted. */
export function toFormatWords({ format, delimiter, header }: FormatDraft): string[] {
  if (format !== 'csv') return format === '' ? [] : ['--format', format];
  const words = ['--format', format, ...(delimiter === '' ? [] : ['--colsep', delimiter])];
  return header === '' ? words : [...words, '--header', header === 'header' ? 'on' : 'off'];
}
