// Reads the command line of `npm test`.
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { tiers } from './suites.mjs';

const usage = `usage: npm test [-- OPTIONS]
  (nothing)          the checks of formatting and types, and the tier fast
  --ci               the same as an ordinary user, with lint and the tier ci
  --release [FILE…]  only the tier release, or a part of it
  --systems [FILE…]  only the tier systems, which starts virtual machines and containers, or a part of it
  --nightly          all other tiers with a new seed, and with random runs that take hours
  FILE… [-t TITLE]   only the test files that have one of these texts in their path; FILE@split and FILE@mqtt select a variant
  --project FOLDER   the tiers fast and ci of one project, such as e2e
  --stalls           stop all processes of the run for 5 s about once a minute (needs root)
  --record           write the seconds of the tests to tools/test/costs.json`;

const flag = { type: 'boolean' };
const known = {
  ci: flag,
  release: flag,
  systems: flag,
  nightly: flag,
  stalls: flag,
  record: flag,
  help: flag,
  project: { type: 'string' },
  title: { type: 'string', short: 't' },
};

/** The numbers of random cases, which tests read from the environment, and the seconds that a task may take for them. */
const nightlyCounts = {
  SEEDS: '100000',
  SIMULATED_HOURS: '24',
  SIMULATED_SLOTS: '1000x64',
  FUZZ_PACKETS: '10000000',
  FAULTS: '200',
  FUZZ_TREES: '60',
  FUZZ_SUBMISSIONS: '10000',
  ENDING_ROUNDS: '48',
  BURST_JOBS: '3000',
  DAS_TEST_DEADLINE: '86400',
};

/** The seconds that a file may take on an emulated processor, even if its cost was recorded with KVM. */
const systemsDeadline = { DAS_TEST_DEADLINE: '7200' };

/** `checks` are the static checks, as targets of Nx. In a strict run, a missing program is a failure. */
function toRun({ ci, release, systems, nightly, project, title }, files) {
  const checks = ['format', 'typecheck'];
  const slowChecks = ['lint', 'audit'];
  // Virtual machines can take an hour, so only their own option starts them.
  const others = tiers.filter((tier) => tier !== 'systems');
  if (systems) return { tiers: ['systems'], checks: [], isStrict: true };
  if (nightly) return { tiers: others, checks: [...checks, ...slowChecks], isStrict: true };
  if (release) return { tiers: ['release'], checks: [], isStrict: true };
  if (ci) return { tiers: ['fast', 'ci'], checks: slowChecks, isStrict: true, isCi: true };
  if (project) return { tiers: ['fast', 'ci'], checks: [], isStrict: false, project };
  if (files.length > 0) return { tiers: others, checks: [], isStrict: title === undefined };
  return { tiers: ['fast'], checks, isStrict: false };
}

/**
 * Returns what the command line asks for. `env` has the variables for the tests.
 * @throws Error if the options are unknown, or exclude each other.
 */
export function parseOptions(args, { DAS_TEST_SEED: chosenSeed }) {
  const { values, positionals: files } = parseArgs({ args, options: known, allowPositionals: true });
  const { ci, release, systems, nightly, project, stalls, record, title, help } = values;
  if ([ci, nightly, project, release && systems, release ?? systems ?? files[0]].filter(Boolean).length > 1)
    throw new Error('choose one of --ci, --nightly, --project, --release, --systems and files');
  if (title !== undefined && files.length === 0) throw new Error('-t needs a file');
  const seed = chosenSeed ?? String(nightly ? randomInt(2, 2 ** 28) : 1);
  const env = { DAS_TEST_SEED: seed, ...(nightly && nightlyCounts), ...(systems && systemsDeadline) };
  return { ...toRun(values, files), files, title, env, help, hasStalls: stalls, shouldRecord: record };
}

/** Like {@link parseOptions} for this process, but exits with the usage. */
export function readOptions() {
  try {
    const options = parseOptions(process.argv.slice(2), process.env);
    if (!options.help) return options;
    console.log(usage);
    process.exit(0);
  } catch ({ message }) {
    console.error(`error: ${message}\n${usage}`);
    process.exit(2);
  }
}
