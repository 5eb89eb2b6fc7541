// @tier release
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { RemoteSite } from '../../remote/site.js';
import { saveHome } from '../../workspace/differential.js';
import { allAgree, slots } from './compare.js';

needs('numpy');

/** A remote worker differs in its files and processes, so the titles select the programs that use these. */
const titles = 'file|folder|saved|imports a module|manager|process|large array';

const site = new RemoteSite(slots);

it('on a remote node, das_node gives the answers of a local pool', async () => {
  const names = readdirSync(__dirname).filter((name) => /\.(py|txt)$/.test(name));
  const files = names.map((name) => [`project/${name}`, readFileSync(join(__dirname, name), 'utf8')] as const);
  await saveHome(site.terminal, { files: Object.fromEntries(files) });
  const report = await site.run(`cd ~/project; python3 compare.py . '{"labels": {"site": "lab"}}' '*.txt' '${titles}'`);
  expect(report).toMatch(allAgree);
});
