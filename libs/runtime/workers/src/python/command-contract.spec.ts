// @tier ci
import { type UnsupportedRules, mapContract } from '../testing/contract/runtime.contract.js';
import { benchHarness } from '../testing/bench-harness.js';
import type { MapScripts } from '../testing/runtime-scripts.js';
import { launchModes } from '../testing/worker-bench.js';

const none = 'exit 1';

/** The scripts for the contract tests of runtimes, written as commands. Their input and output are JSON lines. */
const scripts: MapScripts = {
  language: 'command',
  filename: 'command',
  identity: 'cat',
  prints: 'while read item; do echo "says äöü $item" >&2; echo 0; done',
  raises: 'exit 1',
  oddResults: `
while read item; do case $item in
  0) echo '{"x":NaN}';;
  1) echo '{1, 2}';;
  2) head -c 100000 /dev/zero | tr '\\0' '['; echo;;
  3) printf '%s\\n' '"\\ud800"';;
  4) head -c 17825792 /dev/zero | tr '\\0' x; echo;;
  5) printf '"'; head -c 2097152 /dev/zero | tr '\\0' y; echo '"';;
esac; done`,
  generator: none,
  asynchronous: none,
  closesStdout: none,
  forks: 'sleep 1000 & cat',
  ignoresTerm: `trap '' TERM; while :; do sleep 0.01; done`,
  endsWhenCancelled: none,
  getsTerm: none,
  floods: `while read item; do head -c 8100000 /dev/zero | tr '\\0' x >&2; echo "$item"; done`,
  reportsProgress: none,
};

/** Commands cannot pass these contract tests, for the given reasons. command-runtime.spec.ts has separate tests for commands. */
const cannot: UnsupportedRules = {
  'contains text instead of escapes': 'its results are the bytes that it writes',
  'is a list for a generator, and is awaited for an asynchronous function': 'it has neither of them',
  'is missing, without a failure, for the items that were not sent':
    'its input ends early only if the items are files, and then it runs once per item',
  'continues without standard output': 'its results are its standard output',
  'can exit by itself when it is cancelled': 'it cannot query das.cancelled: SIGTERM stops it and the worker',
  'is not cancelled by a SIGTERM from another sender, such as Slurm': 'SIGTERM stops it and the worker',
  'can report progress': 'its progress is derived from its input and output',
};

const command = { run: 'shell', words: [], perItem: false, items: 'json', results: 'json' } as const;

for (const how of launchModes)
  mapContract(`command by ${how}`, () => benchHarness({ how }, { command }), scripts, cannot);
