// @tier release
import { compareWithShell } from '../workspace/differential.js';
import { onCopy } from './places.js';
import { CopySite } from './site.js';
import { pathTasks } from './tasks/paths.js';

const site = new CopySite();

describe('a job on a copy equals the shell', () => compareWithShell(() => site.terminal, pathTasks, onCopy(site)));

it('a retry keeps the grants of its items, and das job lists the other folders that a node has read', async () => {
  const output =
    await site.run(`mkdir -p ~/retry/{p,data,refs}; cd ~/retry/p; echo a > ../data/a; echo b > ../refs/b.bib
das run --node lab-2 --include '../ref*' 'test -e go && cat {} && cd .. && cat refs/b.bib' ::: ../data/a
touch go; das retry last; das job last`);
  expect(output).toMatch(/^a\nb\n[^]*^has read +lab-2: .*\/retry\/refs/m);
  expect(output).not.toMatch(/has read.*retry\/(data|p)/);
});
