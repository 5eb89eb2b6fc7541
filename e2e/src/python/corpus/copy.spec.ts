// @tier slice
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { CopySite } from '../../copy/site.js';
import { saveHome } from '../../workspace/differential.js';

needs('numpy');

const site = new CopySite('a');

/** Each program waits several seconds for its own copy. So this runs only the programs that depend on files. */
const titles =
  'module (is|finds)|imports a module|sets a global of|package|spawns|multiprocessing|its file|numpy.random';

it('on a copy, das_node gives the answers of a local pool', async () => {
  const names = readdirSync(__dirname).filter((name) => /\.(py|txt)$/.test(name));
  const files = names.map((name) => [`project/${name}`, readFileSync(join(__dirname, name), 'utf8')] as const);
  await saveHome(site.terminal, { files: Object.fromEntries(files) });
  const report = await site.run(`cd ~/project; python3 compare.py . '{"labels": {"site": "lab"}}' '${titles}'`);
  expect(report).toMatch(/^(\d\d) of \1 programs agree$/m);
});
