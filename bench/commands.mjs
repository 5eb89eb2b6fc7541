// Measures `das run` next to GNU parallel, and the memory that an item with a large output needs.
// `node bench/commands.mjs [--rounds 3] [--only 'short|output|memory'] [--scale 1]`
// The temporary folder needs about 10 GB. A complete run writes bench/results/commands.json.
// Exits with code 1 if a goal is missed at scale 1.
import { execFile } from 'node:child_process';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { median, withCluster, withFolder } from './lib/cluster.mjs';
import { watchMemory } from './lib/process-memory.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { rounds, only, scale } = readOptions({ rounds: 3, only: '', scale: 1 });
const slots = 2;
const growthMaxMB = 300;
const commands = Math.ceil(2_000 * scale);
/** The size of the file `block`. Its bytes are random, so compression does not help. */
const blockBytes = Math.ceil(100_000_000 * scale);

const products = {
  das: `"${join(import.meta.dirname, '../das')}" run --no-sandbox`,
  parallel: `parallel --will-cite --keep-order --jobs ${slots}`,
};

const formatBlocks = (count) => `${(count * blockBytes) / 1e9} GB`;
const printBlocks = (count) => `for _ in $(seq ${count}); do cat block; done`;

/** `RUN` stands for the product. `expected` prints the same bytes. `ratioMax` is the goal for the time, relative to GNU parallel. */
const workloads = [
  {
    name: 'short',
    title: `${commands} short commands`,
    line: `seq ${commands} | RUN echo`,
    expected: `seq ${commands}`,
    ratioMax: 1,
  },
  {
    name: 'output',
    title: `${formatBlocks(10)} of output from 10 items`,
    line: 'yes block | head -n 10 > blocks; RUN cat < blocks',
    expected: printBlocks(10),
    ratioMax: 3,
  },
];

/**
 * Calls `use` with a new cluster, and with a function that runs a line of bash. That function returns the time (ms) and the checksum of the
 * output.
 */
const withShell = (use) =>
  withFolder((cwd, signal) =>
    withCluster({ nodes: 1, slots, env: { HOME: cwd } }, async (_, { urls, tokenFile }) => {
      const env = { ...process.env, HOME: cwd, DAS_HOME: dirname(tokenFile), DAS_URL: urls[0] };
      async function run(line) {
        const from = performance.now();
        const args = ['-e', '-c', `{ ${line}; } | cksum; exit $PIPESTATUS`];
        const { stdout } = await promisify(execFile)('bash', args, { cwd, env, signal });
        return { ms: performance.now() - from, checksum: stdout };
      }
      await run(`head -c ${blockBytes} /dev/urandom > block; ${products.das} true ::: 1 2`);
      return use(run);
    }),
  );

function checkOutput(product, found, expected) {
  if (found.checksum !== expected.checksum) throw new Error(`${product} has printed wrong bytes`);
}

async function compare(run, { title, line, expected, ratioMax }) {
  const reference = await run(expected);
  const ms = { das: [], parallel: [] };
  for (let round = 0; round < rounds; round++)
    for (const [product, start] of Object.entries(products)) {
      const result = await run(line.replace('RUN', start));
      checkOutput(product, result, reference);
      ms[product].push(result.ms);
    }
  const ours = median(ms.das);
  const theirs = median(ms.parallel);
  const times = `DAS Node ${ours.toFixed()} ms, GNU parallel ${theirs.toFixed()} ms`;
  const summary = `${times}, ratio ${(ours / theirs).toFixed(2)} (goal: at most ${ratioMax})`;
  return { title, summary, isMet: ours <= theirs * ratioMax, ms };
}

/** Returns the name of the program, or of its script for Node.js. */
const nameProcess = (_, command) => basename(/\S+\.c?js\b/.exec(command)?.[0] ?? command.split(/[\s:]/)[0]);

/** Compares the peak memory of each kind of process with its peak during an item that prints nothing. */
async function measureGrowth(run) {
  const reference = await run(printBlocks(20));
  async function watch(command) {
    const memory = watchMemory(nameProcess);
    // The pause lets the samples see the processes of a short item.
    const result = await run(`${products.das} ': {}; ${command}; sleep 1' ::: 1`).finally(memory.stop);
    return { ...result, peakMiB: memory.stop() };
  }
  const before = await watch('true');
  const after = await watch(printBlocks(20));
  checkOutput('das', after, reference);
  const growthMB = Object.entries(after.peakMiB).map(([name, peak]) => ({
    name,
    mb: Math.round(((peak - (before.peakMiB[name] ?? 0)) * 2 ** 20) / 1e6),
  }));
  const growths = growthMB.map(({ name, mb }) => `${name} ${mb}`).join(', ');
  return {
    title: `one item that prints ${formatBlocks(20)}`,
    summary: `${after.ms.toFixed()} ms; growth in MB: ${growths} (goal: at most ${growthMaxMB})`,
    isMet: growthMB.every(({ mb }) => mb <= growthMaxMB),
    growthMB,
  };
}

const measurements = [
  ...workloads.map((workload) => ({ name: workload.name, measure: (run) => compare(run, workload) })),
  { name: 'memory', measure: measureGrowth },
];
const rows = [];
for (const { measure } of measurements.filter(({ name }) => new RegExp(only).test(name))) {
  const row = await withShell(measure);
  console.log(`${row.title}: ${row.summary}${scale === 1 && !row.isMet ? ' MISSED' : ''}`);
  rows.push(row);
}
if (scale === 1 && only === '') await writeReport(getResultPath('commands.json'), { rounds, slots, rows });
process.exitCode = scale === 1 && rows.some(({ isMet }) => !isMet) ? 1 : 0;
