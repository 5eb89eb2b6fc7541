// Generates docs/adr/index.md from the titles and the subjects of the decision records.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { joinBlocks } from './markdown.mjs';

const folder = join(import.meta.dirname, '../../docs/adr');

function readRecord(file) {
  const text = readFileSync(join(folder, file), 'utf8');
  const [, title] = /^# (.+)/.exec(text);
  const [, subject] = /^- Subject: (.+)/m.exec(text) ?? [];
  if (subject === undefined) throw new Error(`${file} needs a line "- Subject: "`);
  return { subject, line: `- [${title}](${file})` };
}

/** Returns the page. @throws Error if a record has no subject. */
export function formatDecisions() {
  const files = readdirSync(folder).filter((file) => /^\d/.test(file));
  const records = files.sort().map(readRecord);
  const listLines = (subject) => records.filter((one) => one.subject === subject).map(({ line }) => line);
  const subjects = [...new Set(records.map(({ subject }) => subject))].sort();
  return joinBlocks(
    '# Decisions',
    'Each record explains one subject of the design, with its reasons and its consequences.',
    subjects.map((subject) => [`## ${subject}`, listLines(subject).join('\n')]),
  );
}
