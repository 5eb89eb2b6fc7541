// Turns the figures of bench/scale.mjs into tables and charts.
import { readFile, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { formatAs } from '../../tools/format.mjs';
import { drawLineChart, formatNumber } from '../lib/plot.mjs';

const docs = join(import.meta.dirname, '../../docs');
const percent = (share) => `${(share * 100).toFixed(1)} %`;
const processes = {
  leader: 'leader',
  store: 'store',
  postgres: 'Postgres',
  nats: 'NATS',
  collector: 'collector',
  observer: 'other control node',
  worker: 'worker',
  simulation: 'simulated executors',
};
const images = [
  '![CPU time of the leader, the store, Postgres, NATS and a collector, by the number of nodes](../images/scale-cpu.svg)',
  '![Messages per second to the leader, another control node and a worker, by the number of nodes](../images/scale-messages.svg)',
].join('\n\n');
const observers = ['observer', 'worker'];

function formatTable(title, columns, rows) {
  const heads = columns.map(({ nodes, event }) => [`${formatNumber(nodes)} nodes`, event].filter(Boolean).join(', '));
  const lines = rows.map(([name, read]) => [name, ...columns.map(read)]);
  return [[title, ...heads], ['---', ...heads.map(() => '--:')], ...lines]
    .map((row) => `| ${row.join(' | ')} |`)
    .join('\n');
}

/** Returns the figures as Markdown. CPU time is a share of one core. */
export function formatTables({ idle, jobs }) {
  const usage = [
    ...Object.entries(processes).map(([key, name]) => [`CPU: ${name}`, ({ cores }) => percent(cores[key])]),
    ...['leader', ...observers].map((key) => [
      `messages/s to the ${processes[key]}`,
      ({ messagesPerSecond }) => formatNumber(messagesPerSecond[key]),
    ]),
    ['changes of the leader', ({ leaderChanges }) => leaderChanges],
  ];
  const outcome = [
    ['items', ({ items }) => formatNumber(items)],
    ['duration', ({ seconds }) => `${Math.round(seconds)} s`],
    ['commits/s', ({ partsPerSecond }) => formatNumber(partsPerSecond)],
    ['busy slots, middle half of the job', ({ busyInMiddle }) => percent(busyInMiddle)],
    ['busy slots, whole job', ({ efficiency }) => percent(efficiency)],
    ['time lost', ({ lostSeconds }) => `${Math.round(lostSeconds)} s`],
    ['complete result', ({ isComplete }) => (isComplete ? 'yes' : 'no')],
  ];
  return `${formatTable('idle', idle, usage)}\n\n${formatTable('during a job', jobs, [...outcome, ...usage])}`;
}

function formatSummary({ options, jobs, loadBefore }) {
  const nodes = Math.max(0, ...jobs.filter(({ isComplete }) => isComplete).map((job) => job.nodes));
  const size = `${formatNumber(nodes)} simulated nodes with ${formatNumber(nodes * options.slots)} slots`;
  const load = `**Other programs overloaded the machine** (load ${Math.round(loadBefore)}), so durations, busy slots and changes of the leader say little.`;
  return `The largest cluster that completed a job in real time had **${size}**. ${loadBefore > availableParallelism() ? load : ''}`;
}

function drawChart(title, y, jobs, keys, read) {
  const series = keys.map((key) => ({ name: processes[key], points: jobs.map((job) => [job.nodes, read(job, key)]) }));
  const description = series.map(({ name, points }) => `${name}: ${points.map(([, value]) => value).join(', ')}`);
  return drawLineChart({ title, description: description.join('; '), x: 'nodes', y, series });
}

/** Replaces the tables and the charts of docs/internals/scale.md. */
export async function writeDocs(report) {
  const jobs = report.jobs.filter(({ event }) => event === undefined);
  const busy = ['leader', 'store', 'postgres', 'nats', 'collector'];
  const cpu = drawChart('CPU time during a job', 'cores', jobs, busy, ({ cores }, key) => cores[key]);
  await writeFile(join(docs, 'images/scale-cpu.svg'), cpu);
  const readMessages = ({ messagesPerSecond }, key) => messagesPerSecond[key];
  const messages = drawChart(
    'Messages during a job',
    'received per second',
    jobs,
    ['leader', ...observers],
    readMessages,
  );
  await writeFile(join(docs, 'images/scale-messages.svg'), messages);
  const filepath = join(docs, 'internals/scale.md');
  const figures = /(<!-- figures -->)[^]*(<!-- end of figures -->)/;
  const text = (await readFile(filepath, 'utf8')).replace(
    figures,
    `$1\n\n${formatSummary(report)}\n\n${formatTables(report)}\n\n${images}\n\n$2`,
  );
  await writeFile(filepath, await formatAs(filepath, text));
}
