// @tier release
import { needs } from '@das/testing/run';
import { compareWithShell, runOnFreshRemoteNode, saveHome } from '../workspace/differential.js';
import { programTasks } from '../workspace/tasks/programs.js';
import { scriptTasks } from '../workspace/tasks/scripts.js';
import { RemoteSite } from './site.js';
import { onBoth, onlyRemote } from './places.js';
import { onceTasks } from './tasks/once.js';
import { pathTasks } from './tasks/paths.js';
import { importInHome, pythonTasks } from './tasks/python.js';
import { writeTasks } from './tasks/writes.js';

needs('ffmpeg', 'fonts', 'gcc', 'imagemagick', 'java', 'r', 'tesseract');
needs('numpy', 'python-build', 'python-newest', 'venv');

const site = new RemoteSite();

describe('a job that runs remotely equals the shell', () => {
  const tasks = [
    ...programTasks,
    ...scriptTasks,
    importInHome,
    ...pythonTasks,
    ...onceTasks,
    ...pathTasks,
    ...writeTasks,
  ];
  compareWithShell(() => site.terminal, tasks, onlyRemote(site));
});

describe('a job on both machines equals the shell', () =>
  compareWithShell(() => site.terminal, writeTasks, onBoth(site)));

it.each([
  ['while it runs', 'cd; cat notes/a', /^error: [^]*an item reads ~\/notes\/a[^]*--include ~\/notes/m],
  ['after its end', 'mkfifo pipe', /an item leaves a pipe/],
])('das exec fails and returns no file if its command is refused %s', async (_, command, reason) => {
  await saveHome(site.terminal, { files: { 'notes/a': 'landscape\n' } });
  const line = `das exec --node lab-2 -- sh -c 'touch made; ${command}; true' 2>&1`;
  const { code, stdout, tree } = await runOnFreshRemoteNode(site.terminal, {}, line);
  expect({ code, stdout }).toEqual({ code: 125, stdout: expect.stringMatching(reason) });
  expect(Object.keys(tree)).not.toContain('project/made');
});

it('a retry keeps the grants of its items, and das job lists what a node has read', async () => {
  const output =
    await site.run(`mkdir -p ~/retry/{p,data,refs}; cd ~/retry/p; echo a > ../data/a; echo b > ../refs/b.bib
das run --node lab-2 --include '../ref*' 'test -e go && cat {} && cd .. && cat refs/b.bib' ::: ../data/a
touch go; das retry last; das job last`);
  expect(output).toMatch(/^a\nb\n[^]*^has read +lab-2: .*\/retry\/data\/a .*\/retry\/refs/m);
});
