import { formatOptionUsage, optionFields } from '@das/contracts';
import type { Command, Option } from 'commander';
import type { ProcessIo } from '../process-io.js';
import { buildProgram } from '../program.js';
import { StubCluster } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();
const readHelp = async (command: string, flag = '--help'): Promise<string> => (await stub.das([command, flag])).out;
const listFlags = (text: string): string[] => text.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm) ?? [];

describe('das run --help', () => {
  it('has at most 55 flags; a rare option belongs to --set or --limit', async () =>
    expect(listFlags(await readHelp('run')).length).toBeLessThanOrEqual(55));

  it('begins with the common flags', async () =>
    expect(/^[\w ]+:$/m.exec(await readHelp('run'))?.[0]).toBe('Common options:'));

  it.each(['run', 'retry'])('has every option of the schema, like das %s', async (command) => {
    const help = (await readHelp(command)).replace('-j, ', '');
    for (const field of optionFields)
      expect(help).toContain(`  ${formatOptionUsage(field).replace(/^--\w+ (?=\w)/, '')} `);
  });

  it.each([
    'retries=<n> number of retries of an item after an error, a crash or a timeout, 0 to 100 (default: 2; none with network, write or batchSize, or outside a sandbox)',
    'if it has not ended, 1s to 30d (default: none)',
    'Names for --limit: cpu-time=<time> CPU time limit for one item or step, rounded to seconds, 1s to 1d (default: none)',
  ])('states the range and the default: %s', async (text) =>
    expect((await readHelp('run')).replace(/\s+/g, ' ')).toContain(text),
  );
});

it('das run -h fits on one screen, and names only flags that exist', async () => {
  const { code, out } = await stub.das(['run', '-h']);
  const lines = out.trimEnd().split('\n');
  expect(code).toBe(0);
  expect(lines.length <= 24).toBe(true);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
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
  ['--set speculative-attempts=maybe', 'on or off'],
  ['--header maybe', 'on or off'],
])('das run refuses %s', async (words, text) => {
  const { code, err } = await stub.das(['run', 'job.py', '--range', '0:1', ...words.split(' ')]);
  expect(code).toBe(2);
  expect(`${err}\n`).toEqual(expect.stringContaining(text));
});

describe('a flag of several commands', () => {
  const listCommands = (command: Command): Command[] => [command, ...command.commands.flatMap(listCommands)];
  const options = listCommands(buildProgram({} as ProcessIo, '0')).flatMap((command) => command.options);

  /** The meaning of each flag that has several descriptions. Add a flag only if one sentence is true for all its commands. */
  const meanings = {
    '--all': 'include what the command omits by default',
    '--bind': 'the address on which this machine listens',
    '--command': 'the shell command of the job',
    '--detach': 'continue in the background',
    '--env': 'a variable that jobs get',
    '--expires': 'the time after which the new secret is invalid',
    '--follow': 'print while the job runs',
    '--idle-exit': 'the time without work after which a node stops',
    '--include': 'files that all items get',
    '--label': 'only nodes with this label',
    '--name': 'the name of what the command creates',
    '--nodes': 'the number of nodes to start',
    '--now': 'interrupt the items that are running',
    '--out': 'the folder for the secrets that the command creates',
    '--output-dir': 'the folder for the files of the job',
    '--overwrite': 'replace files in --output-dir',
    '--owner': 'the user whose jobs the command uses',
    '--port': 'the REST port of this machine',
    '--role': 'the role of a node',
    '--sshlogin': 'machines to use over SSH',
    '--state': 'list only what is in this state',
    '--time-limit': 'the time after which a node stops',
    '--yes': 'confirm without a question',
  };

  /** Returns the flags for which `show` has several results. */
  function listDiffering(show: (option: Option) => string): string[] {
    const differs = (one: Option) => options.some((other) => other.long === one.long && show(other) !== show(one));
    return [...new Set(options.filter(differs).map(({ long }) => String(long)))].sort();
  }

  it('has one description, or a meaning that is listed here', () =>
    expect(Object.keys(meanings)).toEqual(expect.arrayContaining(listDiffering(({ description }) => description))));

  it('always has the same short form and the same kind of value', () => {
    const describeForm = ({ short, flags }: Option): string => `${short} ${/[<[](\w+)/.exec(flags)?.[1]}`;
    expect(listDiffering(describeForm)).toEqual([]);
  });
});
