// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { type Ended, readJobId, runDas, startProgram } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, dasProgram, shared, writeFiles } from '../support/harness.js';

const folder = createTestFolder();
const running = clusterForTests(shared.twoNodes);
const das = (...words: string[]): Promise<Ended> => runDas(running, folder, ...words);

needs('gcc', 'r');

beforeAll(() =>
  writeFiles(folder, {
    'gcc/good.c': 'int main() { int spare; return 0; }\n',
    'gcc/bad.c': 'int main() { return 0 }\n',
    'double.R': 'cat(2 * as.numeric(commandArgs(TRUE)), fill = TRUE)\n',
    'double.pl': 'while (<STDIN>) { print 2 * $_, "\\n" }\n',
    'double.awk': '{ print 2 * $1 }\n',
  }),
);

it('a program that fails for one file shows the cause, the file and the next step', async () => {
  const { code, stderr } = await das('run', '--command', 'gcc -fsyntax-only {}', '--files', 'gcc', '--retries', '1');
  const report = stderr.slice(stderr.indexOf('error: job'));
  expect(code).toBe(1);
  expect(report.split('\n')[1]).toEqual(expect.stringMatching(/error: expected .;./));
  expect(report).toContain('int main() { return 0 }');
  expect(report).toMatch(/item: \S*bad\./);
  expect(report.match(/das \w+ j-/g)).toEqual(['das retry j-']);
});

describe('a command that warns and succeeds', () => {
  const command = 'LC_ALL=C gcc -Wall -fsyntax-only {}';
  const compile = (...flags: string[]) => das('run', '--command', command, '--files', 'gcc/good.c', ...flags);
  const warning = /item 1 \(\S*good\.c\): .*warning: unused variable/;

  it('shows the warning as the command wrote it, except with --quiet', async () => {
    expect(await compile()).toMatchObject({ code: 0, stderr: expect.stringMatching(/^\S*good\.c:.*unused variable/m) });
    expect(await compile('--quiet')).toMatchObject({ code: 0, stderr: expect.not.stringContaining('unused') });
  });

  it('is named after its program, and shows its command and its file later', async () => {
    const id = readJobId(await compile());
    expect((await das('job', id)).stdout).toContain(`name        gcc\ncommand     ${command}\n`);
    expect((await das('logs', id)).stdout).toMatch(warning);
  });
});

it('shows a limited part of much standard error, and none of the standard output of a script', async () => {
  const text =
    'import sys\ndef map(n):\n    print("plain")\n    sys.stderr.write("\\33]0;title\\aloud\\n" * 90)\n    return 1\n';
  await writeFiles(folder, { 'loud.py': text });
  const { code, stdout, stderr } = await das('run', 'loud.py', '--range', '0:30', '--set', 'items-per-part=1');
  expect(code).toBe(0);
  expect(stdout).toEqual('1\n'.repeat(30));
  expect(stderr.match(/loud/g)?.length).toBe(1_000);
  for (const hidden of ['plain', '\u001b']) expect(stderr).not.toContain(hidden);
});

it.each(['double.R {}', 'double.pl --line-by-line', 'double.awk --line-by-line'])(
  'runs a program without #! in its interpreter: %s',
  async (words) =>
    expect(await das('run', ...words.split(' '), '--range', '1:3')).toMatchObject({ code: 0, stdout: '2\n4\n' }),
);

/** Runs its arguments in a terminal, closes that when it shows "begun", and prints the text and the exit code. */
const closeTerminal = `
import os, pty, sys
pid, terminal = pty.fork()
if pid == 0: os.execv(sys.argv[1], sys.argv[1:])
shown = b''
while b'begun' not in shown: shown += os.read(terminal, 4096)
os.close(terminal)
print(shown.decode(errors='replace'), 'exit', os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), file=sys.stderr)
`;

it('leaves the job running if the terminal closes, and das results completes the downloads', async () => {
  using gate = new Gate();
  const command = `echo begun >&2; while [ -e ${gate.file} ]; do sleep 0.05; done; echo {} | tee {}.txt`;
  const flags = ['--sandbox', '--range', '7:8', '--read', gate.folder, '--output-dir', 'out', '--output', 'all.txt'];
  const words = ['python3', '-c', closeTerminal, process.execPath, dasProgram, 'run', '--command', command, ...flags];
  const closed = await startProgram(running, folder, words).ended;
  expect(closed.stderr).toContain('exit 129');
  const resumed = startProgram(running, folder, [process.execPath, dasProgram, 'results', readJobId(closed)]);
  gate.open();
  expect(await resumed.ended).toMatchObject({ code: 0, stderr: expect.stringContaining('begun') });
  expect(['out/7.txt', 'all.txt'].map((path) => readFileSync(join(folder, path), 'utf8'))).toEqual(['7\n', '7\n']);
});
