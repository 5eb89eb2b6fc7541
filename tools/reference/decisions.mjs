// Generates docs/adr/index.md from the titles and the status lines of the decision records.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { joinBlocks } from './markdown.mjs';

const folder = join(import.meta.dirname, '../../docs/adr');

/** Matches a status line. For a replaced record, the group has the status with its links, but without the explanation after a colon. */
const statusLine = /^- Status: (?:accepted\b|((?:partly )?replaced by \[ADR [^:\n]+))/m;

function formatRow(file) {
  const text = readFileSync(join(folder, file), 'utf8');
  const [, title] = /^# (?:\d+\. )?(.+)/.exec(text);
  const status = statusLine.exec(text);
  if (status === null)
    throw new Error(
      `${file} needs a line "- Status: " with "accepted", "replaced by [ADR" or "partly replaced by [ADR"`,
    );
  return `| ${parseInt(file)} | [${title}](${file}) | ${status[1] ?? ''} |`;
}

/** Returns the page. @throws Error if a record has no valid status. */
export function formatDecisions() {
  const files = readdirSync(folder).filter((file) => /^\d/.test(file));
  return joinBlocks(
    '# Decisions',
    'Each record explains one decision, with its reasons and its consequences. It describes the project at its date, so commands and settings can have other names today. A decision still holds unless its row names a later one.',
    ['| number | decision | status |', '| --- | --- | --- |', ...files.sort().map(formatRow)].join('\n'),
  );
}
