// Generates the tables of docs/coming-from/gnu-parallel.md from the table of GNU options.
import { gnuOptions } from '../../extensions/workspace/gnu-options/dist/index.js';
import { formatSentence, joinBlocks } from './markdown.mjs';

const formatNames = ({ names, value }) =>
  names
    .split(' ')
    .map((name, at) => `\`${at === 0 && value !== undefined ? `${name} ${value}` : name}\``)
    .join(', ');

/** Returns a table with one row for each text. Options with the same text share a row. */
function formatTable(heading, rows, getText) {
  const texts = [...new Set(rows.map(getText))];
  const formatRow = (text) => {
    const names = rows.filter((row) => getText(row) === text).map(formatNames);
    return `| ${names.join(', ')} | ${text.replaceAll('|', '\\|')} |`;
  };
  return [`| option | ${heading} |`, '| --- | --- |', ...texts.map(formatRow)].join('\n');
}

/** A hint ends with its example, if it has one. */
const formatHint = ({ hint }) => formatSentence(hint.replace(/(?<=: )(?:das|shuf) .*/, '`$&`'));

/** Returns the page with current tables. */
export function updateGnuOptions(page) {
  const [accepted, refused] = ['meaning', 'hint'].map((key) => gnuOptions.filter((option) => key in option));
  const tables = joinBlocks(
    formatTable('meaning', accepted, ({ meaning }) => meaning),
    '`das run` refuses these options:',
    formatTable('instead', refused, formatHint),
  );
  return page.replace(
    /(?<=<!-- generated: gnu-options -->)[^]*?(?=<!-- end of generated text -->)/,
    () => `\n\n${tables}\n\n`,
  );
}
