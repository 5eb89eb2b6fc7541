// Causes random faults while jobs run in the default mode: locally and remotely. It needs root for its two machines.
// `node tools/reliability.mjs [--faults 200] [--seed N]`. The same seed gives the same faults.
// `node tools/reliability.mjs --outage SECONDS` instead cuts the link and pauses the submitter, each for this time.
// With `--series`, a person on one machine interrupts jobs, and types the next command.
import { parseArgs } from 'node:util';

const seed = { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) };
const { values: all } = parseArgs({
  options: {
    faults: { type: 'string', default: '200' },
    outage: { type: 'string' },
    series: { type: 'boolean' },
    seed,
  },
});
const { series, ...values } = all;
for (const [name, value] of Object.entries(values)) {
  if (/^[1-9]\d*$/.test(value)) continue;
  console.error(`error: --${name} must be a positive integer, not "${value}"`);
  process.exit(2);
}
Object.assign(process.env, {
  FAULTS: values.faults,
  OUTAGE_SECONDS: values.outage ?? '0',
  DAS_TEST_SEED: values.seed,
  DAS_TEST_DEADLINE: '86400',
});
const title = values.outage === undefined ? 'under random faults' : 'a cut link|a paused submitter';
const words = series ? ['e2e/src/series/random.spec.ts'] : ['e2e/src/cluster/reliability.spec.ts', '-t', title];
process.argv.splice(2, Infinity, ...words);
// The test runner builds the machines, and removes them after Ctrl-C.
await import('./test/main.mjs');
