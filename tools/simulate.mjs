// Simulates whole clusters in virtual time and checks their invariants. Runs one seed after the other: `node tools/simulate.mjs --seeds
// 1:500 --strategy all`.
// If a seed violates an invariant, prints the command that repeats this run. `--help` lists all options. See docs/internals/simulation.md.
import process from 'node:process';
import { parseArgs } from 'node:util';
import {
  runEndurance,
  findMutants,
  mutants,
  parseSimulationOptions,
  runSeeds,
  simulateLarge,
} from './simulator/dist/index.js';

const help = `node tools/simulate.mjs [options]
  --seeds A:B         first and last seed (default 1:100); one number runs one seed
  --strategy S        bully, raft, lease, or all (default bully)
  --nodes N           number of nodes in each cluster, 3 to 50 (default: 3 to 7, depends on the seed)
  --jobs N            number of jobs in each run (default: 3 to 5, depends on the seed)
  --fault-phase SECONDS  duration of the fault phase (default 20)
  --trace             print all events; only for one seed
  --hours H           run one cluster for H hours of virtual time instead, with 1 % packet loss and a restart every ten minutes
  --large N           run one cluster of N nodes instead, 20 to 2,000. During a job, it loses its leader and a tenth of its
                      nodes at once, and then as many workers join at once
  --control-nodes N   with --large: number of control nodes (default 5); the other nodes are workers
  --slots N           with --large: slots of each node (default 64)
  --without TEXT      disable one safety rule, by its name in the output of --mutants
  --mutants           disable one safety rule at a time instead, and check that the invariants detect it
`;

const options = {
  seeds: { type: 'string' },
  strategy: { type: 'string', default: 'bully' },
  nodes: { type: 'string' },
  jobs: { type: 'string' },
  'fault-phase': { type: 'string' },
  hours: { type: 'string' },
  large: { type: 'string' },
  'control-nodes': { type: 'string', default: '5' },
  slots: { type: 'string', default: '64' },
  trace: { type: 'boolean', default: false },
  mutants: { type: 'boolean', default: false },
  without: { type: 'string' },
  help: { type: 'boolean', default: false },
};
const strategies = ['bully', 'raft', 'lease'];

function fail(text) {
  console.error(`simulate: ${text}\n\n${help}`);
  process.exit(2);
}

function number(name, text, min, max) {
  const value = Number(text);
  if (!Number.isFinite(value) || value < min || value > max) fail(`--${name} must be a number from ${min} to ${max}`);
  return value;
}

function parseOptions() {
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return fail(error.message);
  }
}

/** Parses the option `--seeds`. Returns the first and the last seed. */
function parseSeeds(text) {
  const [first, last = first] = text.split(':');
  const from = number('seeds', first, 0, 2 ** 30);
  return { from, to: number('seeds', last, from, 2 ** 30) };
}

const values = parseOptions();
if (values.help) {
  console.log(help);
  process.exit(0);
}
if (values.strategy !== 'all' && !strategies.includes(values.strategy))
  fail(`--strategy must be ${strategies.join(', ')} or all`);
const chosen = values.strategy === 'all' ? strategies : [values.strategy];
const mutant = values.without === undefined ? undefined : mutants[values.without];
if (values.without !== undefined && mutant === undefined)
  fail(`--without must be one of:\n  ${Object.keys(mutants).join('\n  ')}`);
const change = {
  ...(mutant === undefined ? {} : { mutation: mutant.mutation }),
  ...(values.nodes === undefined ? {} : { nodes: number('nodes', values.nodes, 1, 50) }),
  ...(values.jobs === undefined ? {} : { jobs: number('jobs', values.jobs, 0, 1_000) }),
  ...(values['fault-phase'] === undefined
    ? {}
    : { faultPeriodMs: number('fault-phase', values['fault-phase'], 1, 86_400) * 1_000 }),
};
/** Returns the command that repeats a run. */
const replayCommand = (strategy, seed) => {
  const more = ['nodes', 'jobs', 'fault-phase', 'without'].filter((name) => values[name] !== undefined);
  const words = more.flatMap((name) => [`--${name}`, name === 'without' ? `'${values[name]}'` : values[name]]);
  return ['node tools/simulate.mjs --seeds', seed, '--strategy', strategy, ...words, '--trace'].join(' ');
};

/** Runs all seeds. `broken` is the number of seeds that violated an invariant. */
function runAllSeeds() {
  const { from, to } = parseSeeds(values.seeds ?? '1:100');
  if (values.trace && (from !== to || chosen.length > 1)) fail('--trace needs exactly one seed and one strategy');
  const total = { runs: 0, virtualMs: 0, faults: new Map(), broken: 0 };
  for (const strategy of chosen) {
    const { runs, virtualMs, faults, broken, log } = runSeeds(from, to, (seed) =>
      parseSimulationOptions(seed, { ...change, strategy, trace: values.trace }),
    );
    for (const line of log) console.log(line);
    for (const { seed, message } of broken) console.log(`${message}\n  replay: ${replayCommand(strategy, seed)}`);
    total.runs += runs;
    total.virtualMs += virtualMs;
    total.broken += broken.length;
    for (const [kind, count] of faults) total.faults.set(kind, (total.faults.get(kind) ?? 0) + count);
  }
  return total;
}

function formatSummary({ runs, virtualMs, faults, broken }, seconds) {
  const kinds = [...faults].sort(([a], [b]) => (a < b ? -1 : 1)).map(([kind, count]) => `${kind} ${count}`);
  const rate = (runs / seconds).toFixed(1);
  const hours = (virtualMs / 3_600_000).toFixed(1);
  return `${runs} seeds (${chosen.join(', ')}), ${hours} virtual hours, ${seconds.toFixed(1)} s (${rate} seeds/s), ${broken} broken; faults: ${kinds.join(', ')}`;
}

/** Runs a large cluster, and returns its figures as a text. */
function runLarge(strategy, seed) {
  const nodes = number('large', values.large, 20, 2_000);
  const controlNodes = number('control-nodes', values['control-nodes'], 3, nodes);
  const slots = number('slots', values.slots, 1, 256);
  const run = simulateLarge(seed, strategy, { nodes, controlNodes, slots });
  return (
    `${nodes} nodes with ${slots} slots, ${controlNodes} control nodes; a new leader after ${run.failoverMs} ms, ` +
    `${run.toOne} messages to one node, ${run.toAll} to all control nodes and ${run.claims} claims; ` +
    `${run.items} items complete after ${(run.jobMs / 1_000).toFixed(1)} virtual s`
  );
}

/** Runs a cluster for hours, and returns its figures as a text. */
function runHours(strategy, seed) {
  const hours = number('hours', values.hours, 0.1, 1_000);
  const { jobs, restarts, largest } = runEndurance(parseSimulationOptions(seed, { ...change, strategy }), hours);
  return `${hours} virtual hours, ${jobs} jobs, ${restarts} restarts; largest: ${largest}`;
}

const began = performance.now();
const measureSeconds = () => (performance.now() - began) / 1_000;

if (values.mutants) {
  const missed = findMutants((line) => console.log(line));
  console.log(
    `${missed === 0 ? 'the invariants detect every disabled safety rule' : `${missed} disabled safety rules were not detected`}, ${measureSeconds().toFixed(1)} s`,
  );
  process.exitCode = missed === 0 ? 0 : 1;
} else if (values.hours !== undefined || values.large !== undefined) {
  const run = values.large === undefined ? runHours : runLarge;
  const seed = parseSeeds(values.seeds ?? '1').from;
  for (const strategy of chosen) {
    try {
      console.log(`${strategy}: ${run(strategy, seed)}; ${measureSeconds().toFixed(1)} s`);
    } catch (error) {
      console.log(error.message);
      process.exitCode = 1;
    }
  }
} else {
  const total = runAllSeeds();
  console.log(formatSummary(total, measureSeconds()));
  process.exitCode = total.broken === 0 ? 0 : 1;
}
