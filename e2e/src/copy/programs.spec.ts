// @tier release
import { needs } from '@das/testing/run';
import { compareWithShell, runOnFreshCopy, saveHome } from '../workspace/differential.js';
import { programTasks } from '../workspace/tasks/programs.js';
import { CopySite } from './site.js';
import { compareOnCopies, onCopy } from './places.js';
import { onceTasks } from './tasks/once.js';

needs('ffmpeg', 'fonts', 'gcc', 'imagemagick', 'java', 'r', 'tesseract');

const site = new CopySite();

describe('a command equals the serial loop', () => compareOnCopies(site, programTasks));

describe('a single command equals the shell', () => compareWithShell(() => site.terminal, onceTasks, onCopy(site)));

it.each([
  ['while it runs', 'cd; cat notes/a', /an item reads ~\/notes\/a[^]*--include/],
  ['after its end', 'mkfifo pipe', /an item leaves a pipe/],
])('das exec fails and returns no file if its command is refused %s', async (_, command, reason) => {
  await saveHome(site.terminal, { files: { 'notes/a': 'landscape\n' } });
  const line = `das exec --node lab-2 -- sh -c 'touch made; ${command}; true' 2>&1`;
  const { code, stdout, tree } = await runOnFreshCopy(site.terminal, {}, line);
  expect([code, stdout]).toEqual([125, expect.stringMatching(reason)]);
  expect(Object.keys(tree)).not.toContain('project/made');
});
