import type { FileHead } from './detect-format.js';
import { type TopRow, topRowsMax } from './table-top.js';

interface Syntax {
  readonly delimiter: string;
  readonly hasQuotes: boolean;
  readonly hasDeclaration: boolean;
}

/**
 * Divides the beginning of a CSV file into rows, and omits the empty ones. It accepts any text, because a title follows no rules.
 * `skippedLines` is the number of lines before `head`.
 */
export function splitTopRows({ head, isWhole }: FileHead, syntax: Syntax, skippedLines: number): TopRow[] {
  const text = `${head}${isWhole ? '\n' : ''}`.replaceAll(/\r\n?/g, '\n');
  const stop = `\\u{${syntax.delimiter.codePointAt(0)?.toString(16)}}\\n`;
  const quoted = syntax.hasQuotes ? '"((?:[^"]|"")*)"' : '(?!)()';
  const field = new RegExp(`(?: ?${quoted}|([^${stop}]*))([${stop}])`, 'guy');
  const rows: TopRow[] = [];
  let fields: string[] = [];
  let line = skippedLines + 1;
  let lines = 0;
  for (const [all, inQuotes, plain = '', end] of text.matchAll(field)) {
    fields.push((inQuotes?.replaceAll('""', '"') ?? plain).trim());
    lines += all.split('\n').length - 1;
    if (end !== '\n') continue;
    const isDeclaration = syntax.hasDeclaration && line === skippedLines + 1;
    if (!isDeclaration && fields.some(Boolean) && rows.push({ line, fields }) === topRowsMax) break;
    fields = [];
    line += lines;
    lines = 0;
  }
  return rows;
}
