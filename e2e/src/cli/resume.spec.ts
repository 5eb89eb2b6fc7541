// @tier release
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readJobId, startLine } from '../support/command-line.js';
import { clusterForTests, writeFiles } from '../support/harness.js';

/* Each step changes two equal projects. `das run --resume` runs in one of them, and a serial loop over all inputs in the other one. */

const convert = `#!/bin/sh
echo "$1" >> "$HOME/ran"
grep -q damaged "$1" && exit 1
mkdir -p out
{ echo "$PREFIX"; cat include/config.h "$1"; } | tee "out/$(basename "$1")" | cksum
`;
const files = { convert, 'include/config.h': 'one\n', 'in/a': 'a\n', 'in/b': 'damaged\n', 'in/c': 'c\n' };
const run = "das run --command 'sh convert {}' --files in";
const loop = 'code=0; for file in in/*; do sh convert $file || code=1; done; exit $code';
const listTree = "find . -type f ! -name '*.log' | sort | xargs cksum";

describe('--resume in place', () => {
  const home = createTestFolder();
  const running = clusterForTests({ nodes: 1, env: { HOME: home } });

  const shell = (folder: string, line: string, env = {}) =>
    startLine(running, join(home, folder), line, [], { env: { HOME: home, PREFIX: 'p', ...env } }).ended;
  const change = (line: string) => Promise.all(['project', 'serial'].map((folder) => shell(folder, line)));

  /** Runs a command line, and returns the inputs for which the program has started. */
  async function trace(line: string, env = {}, folder = 'project') {
    await rm(join(home, 'ran'), { force: true });
    const ended = await shell(folder, line, env);
    const ran = (await readFile(join(home, 'ran'), 'utf8').catch(() => '')).match(/\w+$/gm) ?? [];
    return { ...ended, ran: ran.sort().join(' ') };
  }

  /** Resumes, and checks that the output, the exit code and the files are the same as for the serial loop. */
  async function resume(ran: string, note: string, env = {}) {
    const ended = await trace(`${run} --resume`, env);
    expect(ended).toMatchObject({ ran, stderr: expect.stringContaining(note) });
    const serial = await shell('serial', loop, env);
    expect(ended.code).toBe(serial.code);
    if (serial.code === 0) expect(ended.stdout).toBe(serial.stdout);
    const [tree, serialTree] = await change(listTree);
    expect(tree?.stdout).toBe(serialTree?.stdout);
    return readJobId(ended);
  }

  beforeEach(async () => {
    for (const folder of ['project', 'serial', '.local/state/das/workspaces/ended'])
      await rm(join(home, folder), { recursive: true, force: true });
    for (const folder of ['project', 'serial']) await writeFiles(join(home, folder), files);
  });

  it('equals a serial loop after a new or repaired input, a changed header or variable, and a deleted output', async () => {
    await resume('a b c', 'all items run, because no earlier job');
    await change('echo d > in/d');
    await resume(
      'b d',
      'note: resumed 2 of 4 items. Files outside ~/project, and edits while that job ran, were not compared.\n',
    );
    await change('echo b > in/b');
    await resume('b', 'resumed 3 of 4 items', { SHLVL: '7', TMUX_PANE: '%9' });
    await change('echo two > include/config.h');
    await resume('a b c d', 'note: all items run, because include/config.h has changed\n');
    await resume('a b c d', 'the environment variables differ', { PREFIX: 'q' });
    // The job with the old value is still known, but the newer job has replaced its files.
    await resume('a b c d', 'out/a has changed');
    await change('rm out/c');
    const job = await resume('a b c d', 'out/c is missing');
    await shell('project', `das job delete ${job} --yes`);
    await resume('a b c d', 'all items run');
  });

  it('continues a retry, unless the retry has kept results from other files', async () => {
    await trace(run);
    expect((await trace('das retry last')).ran).toBe('b');
    const job = await resume('b', 'resumed 2 of 3');
    await change('echo two > include/config.h');
    await trace(`das retry ${job}`);
    const refused = await trace(`${run} --resume`);
    expect(refused).toMatchObject({ code: 2, ran: '', stderr: expect.stringContaining('was not saved') });
    const last = readJobId(await trace(run));
    await change('touch notes');
    await resume('a b c', `notes is new. To finish the earlier job instead, run das retry ${last}\n`);
  });

  it('runs a short command again that has succeeded without --resume', async () => {
    await trace('das run sh convert ::: in/a');
    const again = await trace('das run --resume sh convert ::: in/a');
    expect(again).toMatchObject({ code: 0, ran: 'a', stderr: expect.stringContaining('all items run, because') });
  });

  it('ignores the list of items, .git and its own output, and runs an item again that {#} sees at another position', async () => {
    const line = "das run --command 'sh convert {} && echo {#}' --input list --resume";
    await trace(`mkdir .git; printf 'in/a\\nin/c\\n' > list; ${line} --output first.txt 2> first.log`);
    await trace(`touch .git/index; printf 'in/a\\nin/a\\nin/c\\n' > list; ${line} > second.txt 2> second.log`);
    expect((await shell('project', 'cat second.log')).stdout).toContain('resumed 1 of 3');
    expect((await shell('project', "grep -x '.' second.txt")).stdout).toBe('1\n2\n3\n');
  });

  it('compares only the program in the home', async () => {
    await writeFiles(home, files);
    await trace(run, {}, '.');
    const again = await trace(`touch other; ${run} --resume`, {}, '.');
    expect(again).toMatchObject({
      ran: 'b',
      stderr: expect.stringContaining('Only the script or program was compared'),
    });
    expect((await trace(`echo >> convert; ${run} --resume`, {}, '.')).stderr).toContain('~/convert has changed');
  });

  it('compares the packages of a script, and refuses a script with reduce', async () => {
    await writeFiles(join(home, 'project'), {
      'job.py': 'import factor\ndef map(n): return n * factor.value\n',
      'sum.py': 'def map(n): return [("k", n)]\ndef reduce(key, values): return sum(values)\n',
    });
    const site = '$(python3 -m site --user-site)';
    const install = (value: number) => `mkdir -p ${site}; echo value = ${value} > ${site}/factor.py`;
    const line = 'das run job.py --resume --range';
    await shell('project', `${install(2)}; ${line} 1:3`);
    expect(await shell('project', `${line} 1:4`)).toMatchObject({
      stdout: '2\n4\n6\n',
      stderr: expect.stringContaining('resumed 2 of 3'),
    });
    expect(await shell('project', `${install(10)}; ${line} 1:4`)).toMatchObject({
      stdout: '10\n20\n30\n',
      stderr: expect.stringContaining('site-packages/factor.py has changed'),
    });
    expect(await shell('project', 'das run sum.py --resume --range 0:2')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--resume: reduce merges'),
    });
  });
});
