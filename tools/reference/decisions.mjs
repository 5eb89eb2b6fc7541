// Generates docs/adr/index.md from the titles, the subjects and the status lines of the decision records.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { joinBlocks } from './markdown.mjs';

const folder = join(import.meta.dirname, '../../docs/adr');

/** Matches a status line. For a replaced record, the group has the status with its links, but without the explanation after a colon. */
const statusLine = /^- Status: (?:accepted\b|((?:partly )?replaced by \[ADR [^:\n]+))/m;
const replaced = 'Replaced';

function readRecord(file) {
  const text = readFileSync(join(folder, file), 'utf8');
  const [, title] = /^# (?:\d+\. )?(.+)/.exec(text);
  const [status, subject] = [statusLine.exec(text), /^- Subject: (.+)/m.exec(text)];
  if (status === null || subject === null)
    throw new Error(
      `${file} needs a line "- Subject: ", and a line "- Status: " with "accepted", "replaced by [ADR" or "partly replaced by [ADR"`,
    );
  const [, change = ''] = status;
  const row = `| ${parseInt(file)} | [${title}](${file}) | ${change} |`;
  return { heading: change.startsWith('replaced') ? replaced : subject[1], change, row };
}

/** Records that hold without a change come first. */
function formatSection(heading, records) {
  const own = records.filter((record) => record.heading === heading);
  const rows = own.toSorted((a, b) => Number(a.change !== '') - Number(b.change !== '')).map(({ row }) => row);
  return [`## ${heading}`, ['| number | decision | status |', '| --- | --- | --- |', ...rows].join('\n')];
}

/** Returns the page. @throws Error if a record has no subject or no valid status. */
export function formatDecisions() {
  const files = readdirSync(folder).filter((file) => /^\d/.test(file));
  const records = files.sort().map(readRecord);
  const subjects = [...new Set(records.map(({ heading }) => heading))].filter((heading) => heading !== replaced);
  return joinBlocks(
    '# Decisions',
    'Each record explains one decision, with its reasons and its consequences. It describes the project at its date, so commands and settings can have other names today. A decision still holds unless its row names a later one.',
    [...subjects.sort(), replaced].map((heading) => formatSection(heading, records)),
  );
}
