// Formats the results of bench/data.mjs as Markdown, and puts them into the documentation.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatAs } from '../../tools/format.mjs';
import { processKinds } from './large.mjs';

const page = join(import.meta.dirname, '../../docs/internals/benchmarks.md');

const formatSeconds = (ms) => (ms === undefined ? '' : (ms / 1000).toFixed(ms < 10_000 ? 2 : 1));
const formatTimes = (times) => (times ? `${formatSeconds(times.wallMs)} (${formatSeconds(times.cpuMs)})` : '');
const formatMarkdown = (text) => formatAs(page, text);
const formatTable = (head, rows) =>
  formatMarkdown([head, head.map(() => '-'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join(''));

/** Formats the workloads. A ratio that misses its goal is bold. */
export function formatWorkloads(rows, hasBefore) {
  const formatRow = ({ id, title, limitName, goal, ratio, medians: { before, ours, limit } }) => [
    id.includes('-') ? title : `${id}. ${title}`,
    ...(hasBefore ? [formatTimes(before)] : []),
    formatTimes(ours),
    formatTimes(limit),
    limitName,
    ratio > goal ? `**${ratio.toFixed(2)}**` : (ratio?.toFixed(2) ?? ''),
    goal.toFixed(2),
  ];
  const times = [...(hasBefore ? ['before'] : []), 'DAS Node', 'limit'].map((name) => `${name}, s (CPU)`);
  return formatTable(['workload', ...times, 'limit', 'ratio', 'goal'], rows.map(formatRow));
}

/** Formats the large inputs. */
export const formatLarge = (rows) =>
  formatTable(
    ['input', 'wall, s', ...processKinds.map((kind) => `${kind}, MiB`)],
    rows.map(({ title, wallMs, memoryMiB }) => [
      title,
      formatSeconds(wallMs),
      ...processKinds.map((kind) => memoryMiB[kind] ?? ''),
    ]),
  );

/** Replaces the text between the comments `NAME` and `/NAME` in the page. */
export async function publish(name, table) {
  const [before, rest] = (await readFile(page, 'utf8')).split(`<!-- ${name} -->`);
  const after = rest.slice(rest.indexOf(`<!-- /${name} -->`));
  const date = new Date().toISOString().slice(0, 10);
  await writeFile(page, `${before}<!-- ${name} -->\n\nMeasured on ${date}:\n\n${table}\n${after}`);
}
