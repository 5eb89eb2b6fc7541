// Reads the command line of `npm test`.
import { parseArgs } from 'node:util';
import { chooseSeed } from './scratch.mjs';

const usage = `usage: npm test [-- OPTIONS]
  (nothing)         the static checks and the tier fast
  --ci              also the tier always, and the slice that the commit selects
  --slice N         the same with slice N
  --all             the same with all slices
  --nightly         --all, with random runs that take hours
  FILE… [-t TITLE]  only the test files that have one of these texts in their path; FILE@split and FILE@mqtt select a variant
  --record          write the seconds of the end-to-end files to tools/test/costs.json, from which the slices are packed`;

const flag = { type: 'boolean' };
const known = {
  ci: flag,
  all: flag,
  nightly: flag,
  record: flag,
  help: flag,
  slice: { type: 'string' },
  title: { type: 'string', short: 't' },
};

/** The numbers of random cases, which tests read from the environment, and the seconds that a task may take for them. */
const counts = {
  fast: { SEEDS: '10' },
  ci: { SEEDS: '500' },
  nightly: {
    SEEDS: '100000',
    SIMULATED_HOURS: '24',
    SIMULATED_SLOTS: '1000x64',
    FUZZ_PACKETS: '10000000',
    FAULT_RUNS: '15',
    FAULTS: '200',
    FUZZ_TREES: '60',
    FUZZ_SUBMISSIONS: '10000',
    ENDING_ROUNDS: '48',
    DAS_TEST_DEADLINE: '86400',
  },
};

function toRun({ ci, all, nightly, slice }) {
  if (all || nightly) return { tier: 'slice', isStrict: true, counts: nightly ? counts.nightly : counts.ci };
  if (!ci && slice === undefined) return { tier: 'fast', budget: 'fast', isStrict: false, counts: counts.fast };
  const turn = slice ?? chooseSeed();
  if (!/^[1-9]\d*$/.test(turn)) throw new Error(`a slice is a number from 1, not "${turn}"`);
  return { tier: 'always', slice: Number(turn), budget: 'ci', isStrict: true, counts: counts.ci };
}

/** Returns what the command line asks for, or exits with the usage. */
export function readOptions(args) {
  try {
    const { values, positionals: files } = parseArgs({ args, options: known, allowPositionals: true });
    if (values.help) process.exit((console.log(usage), 0));
    const kinds = [values.ci, values.all, values.nightly, values.slice, files[0]].filter((kind) => kind !== undefined);
    if (kinds.length > 1) throw new Error('choose one of --ci, --slice, --all, --nightly and files');
    if (values.title !== undefined && files.length === 0) throw new Error('-t needs a file');
    const run = files.length > 0 ? { isStrict: values.title === undefined, counts: {} } : toRun(values);
    return { ...run, files, title: values.title, shouldRecord: values.record };
  } catch ({ message }) {
    console.error(`error: ${message}\n${usage}`);
    process.exit(2);
  }
}
