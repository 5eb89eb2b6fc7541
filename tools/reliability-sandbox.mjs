// Causes random faults in real clusters while a sandbox job runs:
// `node tools/reliability.mjs --sandbox [--runs 30] [--nodes 5] [--seconds 60] [--seed N] [--strategy bully|raft|lease]
// [--processes single|split] [--slots 2] [--no-baseline] [--logs] [--out docs/internals/reliability.md]
// [--json FILE]`.
// To repeat the faults of a run, use its seed: `--seed N --runs 1`. Run `npm run build` first.
// Exit code 1: a result was lost or duplicated, a job did not finish, or processes or files remained. Exit code 2: an option is invalid.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { describeMachine } from './describe-machine.mjs';
import {
  findMissedBounds,
  formatPercent,
  performRuns,
  summarizeRuns,
  formatTable,
  usualPace,
} from './reliability/dist/index.js';
import { findLeftovers } from './leftovers.mjs';

const root = dirname(import.meta.dirname);
const strategies = ['bully', 'raft', 'lease'];
const layouts = ['single', 'split'];

const { values } = parseArgs({
  options: {
    sandbox: { type: 'boolean' },
    runs: { type: 'string', default: '30' },
    nodes: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '60' },
    slots: { type: 'string', default: '2' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) },
    strategy: { type: 'string', default: 'bully' },
    processes: { type: 'string', default: 'single' },
    'no-baseline': { type: 'boolean', default: false },
    logs: { type: 'boolean', default: false },
    out: { type: 'string' },
    json: { type: 'string' },
  },
});

function number(name, least, most) {
  const value = Number(values[name]);
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  return fail(`--${name} must be an integer from ${least} to ${most}, not "${values[name]}"`);
}
function parseChoice(name, allowed) {
  return allowed.includes(values[name])
    ? values[name]
    : fail(`--${name} must be one of ${allowed.join(', ')}, not "${values[name]}"`);
}
/** @returns {never} */
function fail(reason) {
  console.error(`error: ${reason}`);
  process.exit(2);
}

const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupted.abort());

const options = {
  runs: number('runs', 1, 1_000),
  nodes: number('nodes', 3, 15),
  seconds: number('seconds', 5, 3_600),
  slots: number('slots', 1, 16),
  seed: number('seed', 0, 2 ** 31),
  strategy: parseChoice('strategy', strategies),
  processes: parseChoice('processes', layouts),
};

const runs = await performRuns({
  ...options,
  pace: usualPace,
  baseline: !values['no-baseline'],
  logs: values.logs,
  keep: join(root, '.das/reliability'),
  leftovers: findLeftovers,
  note: (line) => console.log(line),
  signal: interrupted.signal,
}).catch((error) => {
  if (!interrupted.signal.aborted) throw error;
  console.error('interrupted; the cluster has been stopped');
  process.exit(130);
});
const figures = summarizeRuns(runs);
const report = {
  machine: describeMachine(),
  options,
  summary: figures,
  missed: findMissedBounds(figures, options.strategy),
  runs,
};

console.log(`\n${formatTable(figures)}\n\n${formatHeadline(report)}`);
for (const line of report.missed) console.log(`bound not kept: ${line}`);
const name = `reliability-${options.strategy}-${options.processes}`;
const json = values.json ?? join(root, 'bench/results', `${name}.json`);
await mkdir(dirname(json), { recursive: true });
await writeFile(json, `${JSON.stringify(report, undefined, 1)}\n`);
if (values.out !== undefined) await writeSection(values.out, name, formatSection(report));
process.exitCode = figures.violations > 0 ? 1 : 0;

/** @param {{ summary: ReturnType<typeof summarizeRuns> }} report */
function formatHeadline({ summary: { runs: made, faults, violations, extra, wall } }) {
  const clean = violations === 0 ? 'no violations' : `${violations} VIOLATIONS`;
  const cost =
    extra === undefined
      ? ''
      : ` Wall time beyond the run without faults: ${formatPercent((wall.faultsMs - wall.baselineMs) / wall.baselineMs)}; without the lost work: median ${formatPercent(extra.median)}, worst ${formatPercent(extra.worst)}.`;
  return `${made} runs, ${faults} faults: ${clean}.${cost}`;
}

function formatSection(whole) {
  const { machine: on, options } = whole;
  const what = `\`--sandbox --strategy ${options.strategy} --processes ${options.processes}\`: ${options.nodes} nodes of ${options.slots} slots, a sandbox job of ${options.seconds} s, seeds ${options.seed} to ${options.seed + options.runs - 1}`;
  const where = `${on.cores} cores (${on.model}), ${on.memoryGiB} GiB, Node ${on.node}, ${on.date.slice(0, 10)}`;
  const late = whole.missed.map((line) => `\n\nBound not kept: ${line}.`).join('');
  return `${what}. ${where}.\n\n${formatHeadline(whole)}${late}\n\nSeconds: median / 95 of 100 / worst.\n\n${formatTable(whole.summary)}`;
}

/** Replaces the text between the lines `<!-- begin NAME -->` and `<!-- end NAME -->` of a file. The rest of the file does not change. */
async function writeSection(file, name, text) {
  const old = await readFile(file, 'utf8');
  const [begin, end] = [`<!-- begin ${name} -->`, `<!-- end ${name} -->`];
  const [from, to] = [old.indexOf(begin), old.indexOf(end)];
  if (from < 0 || to < from) throw new Error(`${file} has no lines "${begin}" and "${end}"`);
  const { formatAs } = await import('./format.mjs');
  const fresh = `${old.slice(0, from + begin.length)}\n\n${text}\n\n${old.slice(to)}`;
  await writeFile(file, await formatAs(file, fresh));
}
