import { formatOptionUsage, optionFields } from '@das/contracts';
import type { Command } from 'commander';
import type { ProcessIo } from '../process-io.js';
import { buildProgram } from '../program.js';
import { StubCluster } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();
const readHelp = async (command: string, flag = '--help'): Promise<string> => (await stub.das([command, flag])).out;
const listFlags = (text: string): string[] => text.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm) ?? [];

describe('das run --help', () => {
  it('has at most 50 flags; a rare option belongs to --set or --limit', async () =>
    expect(listFlags(await readHelp('run')).length).toBeLessThanOrEqual(50));

  it.each(['run', 'retry'])('has every option of the schema, like das %s', async (command) => {
    const help = await readHelp(command);
    for (const field of optionFields)
      expect(help).toContain(`  ${formatOptionUsage(field).replace(/^--\w+ (?=\w)/, '')} `);
  });

  it.each([
    '--retries <n> number of retries of a failed item, 0 to 100 (default: 2; a command in place is retried only after a crash)',
    'if it has not ended, 1s to 30d (default: none)',
    'Names for --limit: cpu-time=<time> CPU time limit for one item or step, rounded to seconds, 1s to 1d (default: none)',
  ])('states the range and the default: %s', async (text) =>
    expect((await readHelp('run')).replace(/\s+/g, ' ')).toContain(text),
  );
});

it('das run -h fits on one screen, and names only flags that exist', async () => {
  const { code, out } = await stub.das(['run', '-h']);
  const lines = out.trimEnd().split('\n');
  expect([code, lines.length <= 24, lines.filter((line) => line.length > 80)]).toEqual([0, true, []]);
  expect(listFlags(out)).toHaveLength(12);
  expect(listFlags(await readHelp('run'))).toEqual(expect.arrayContaining(listFlags(out)));
});

it.each([
  ['--set colour=red', 'one of '],
  ['--set cpu-time=1m', '--limit cpu-time=<time>'],
  ['--limit cpu-time', '--limit cpu-time=<time>'],
  ['--limit cpu-time=soon', 'field: --limit cpu-time'],
  ['--limit memory=1G', 'use --memory'],
  ['--set strict-json=off', '--set strict-json\n'],
  ['--set second-attempts=maybe', 'on or off'],
  ['--header maybe', 'on or off'],
])('das run refuses %s', async (words, text) => {
  const { code, err } = await stub.das(['run', 'job.py', '--range', '0:1', ...words.split(' ')]);
  expect([code, `${err}\n`]).toEqual([2, expect.stringContaining(text)]);
});

describe('a flag of several commands', () => {
  const listCommands = (command: Command): Command[] => [command, ...command.commands.flatMap(listCommands)];
  const options = listCommands(buildProgram({} as ProcessIo, '0')).flatMap((command) => command.options);

  /** The meaning of each flag that has several descriptions. Add a flag only if one sentence is true for all its commands. */
  const meanings = {
    '--all': 'include what the command omits by default',
  };

  it('has one description, or a meaning that is listed here', () => {
    const differing = options.filter((one) =>
      options.some((other) => other.long === one.long && other.description !== one.description),
    );
    expect([...new Set(differing.map(({ long }) => long))].sort()).toEqual(Object.keys(meanings));
  });

  it('always has the same short form and the same kind of value', () => {
    const usages = new Set(options.flatMap(({ long, flags }) => (long === '--command' ? [] : flags)));
    const names = [...usages].flatMap((usage) => usage.match(/(?<![\w<|])-[\w-]+/g) ?? []);
    expect(
      [...usages].filter((usage) =>
        names.some((name, at) => names.indexOf(name) < at && usage.split(/,? /).includes(name)),
      ),
    ).toEqual([]);
  });
});
