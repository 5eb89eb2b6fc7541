// @tier slice
import { needs } from '@das/testing/run';
import { compareWithShell, runOnFreshCopy, saveHome } from '../workspace/differential.js';
import { programTasks } from '../workspace/tasks/programs.js';
import { CopySite } from './site.js';
import { compareOnCopies, onCopy } from './places.js';
import { onceTasks } from './tasks/once.js';

needs('ffmpeg', 'fonts', 'gcc', 'imagemagick', 'java', 'r', 'tesseract');

const site = new CopySite('p');

describe('a command equals the serial loop', () => compareOnCopies(site, programTasks));

describe('a single command equals the shell', () => compareWithShell(() => site.terminal, onceTasks, onCopy(site)));

it('das exec fails with the reason of a refusal, and returns no file', async () => {
  await saveHome(site.terminal, { files: { '.reportrc': 'landscape\n' } });
  const line = `das exec --node lab-2 -- sh -c 'touch made; cat ~/.reportrc; true' 2>&1`;
  const { code, stdout, tree } = await runOnFreshCopy(site.terminal, {}, line);
  expect([code === 0, stdout]).toEqual([false, expect.stringMatching(/an item reads ~\/\.reportrc[^]*--include/)]);
  expect(Object.keys(tree)).not.toContain('project/made');
});
