// Simulates gossip among up to 5,000 members, and writes docs/internals/gossip.md with its plots. `--full` runs all simulations and writes the files.
// `--quick` takes ten seconds and only prints the tables. `--render` draws the plots again from docs/internals/gossip/figures.json. `--seed N` sets
// the seed: with the same seed, all files are identical.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatAs } from './format.mjs';
import { drawPlots } from './gossip-scale/figures.mjs';
import { plans, runPlan } from './gossip-scale/plan.mjs';
import { formatReport, formatTables } from './gossip-scale/report.mjs';

const docs = join(import.meta.dirname, '..', 'docs/internals');
const file = join(docs, 'gossip', 'figures.json');
const args = process.argv.slice(2);
const seedAt = args.indexOf('--seed');
const seed = seedAt < 0 ? 1 : Number(args[seedAt + 1]);
if (!Number.isSafeInteger(seed) || seed < 0) {
  console.error('gossip-scale: --seed needs a number from 0');
  process.exit(2);
}

function run(plan) {
  const began = performance.now();
  return runPlan(plan, seed, (what) => {
    const taken = ((performance.now() - began) / 1_000).toFixed(0).padStart(4);
    const megabytes = Math.round(process.memoryUsage.rss() / 1e6);
    process.stderr.write(`${taken} s ${String(megabytes).padStart(5)} MB  ${what}\n`);
  });
}

const writeFormatted = async (path, text) => writeFileSync(path, await formatAs(path, text));

async function writeAll(figures) {
  mkdirSync(join(docs, 'gossip'), { recursive: true });
  await writeFormatted(file, JSON.stringify(figures));
  for (const [name, svg] of Object.entries(drawPlots(figures))) writeFileSync(join(docs, 'gossip', name), svg);
  await writeFormatted(join(docs, 'gossip.md'), formatReport(figures));
  console.log(`${join(docs, 'gossip.md')} written`);
}

if (args.includes('--render')) await writeAll(JSON.parse(readFileSync(file, 'utf8')));
else if (args.includes('--full')) await writeAll(run(plans.full));
else console.log(await formatAs('tables.md', formatTables(run(plans.quick)).join('\n\n')));
