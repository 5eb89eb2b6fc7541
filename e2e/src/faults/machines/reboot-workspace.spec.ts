// @tier release
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { dasProgram, until } from '../../support/harness.js';
import { root } from '../network/site.js';
import { machineForTests } from './power-machine.js';
import { testMs } from './servers.js';

/** The kernel does not really boot. So the manifest gets another boot ID and other device numbers, as if it were from an earlier boot. */
function backdate(file: string): void {
  const { place, ...manifest } = JSON.parse(readFileSync(file, 'utf8')) as WorkspaceManifest;
  const moved = (['root', 'usr', 'folder'] as const).map((name) => [name, { ...place[name], device: '1' }] as const);
  writeFileSync(
    file,
    JSON.stringify({ ...manifest, place: { ...place, ...Object.fromEntries(moved), boot: 'earlier' } }),
  );
}

describe('a workspace job', () => {
  const machine = machineForTests();

  it(
    'continues after a power cut with das job resume, with the folder and the variables of its submitter',
    async () => {
      const { site } = machine;
      // The disk is the home of the user and the folder of the job.
      const disk = dirname(site.getHome(root));
      const home = disk.replace(/^\/proc\/\d+\/root/, '');
      const boot = () => site.boot(root, ['up', '--nodes', '1'], [`HOME=${home}`]).printed(/ready; press/);
      await boot();
      const command = 'touch held; until [ -e go ]; do sleep 0.05; done; echo "$WORD {} $(pwd)"';
      const das = ['env', '-C', home, `HOME=${home}`, 'WORD=kept', process.execPath, dasProgram];
      await site.run(root, [...das, 'run', '--no-sandbox', '--detach', '--range', '0:2', '--command', command]);
      await until('an item runs', async () => readdirSync(disk).includes('held'));
      await site.cutPower(root, 'nothing');
      const manifests = join(disk, '.local/state/das/workspaces');
      for (const name of readdirSync(manifests)) if (/^[\da-f]+$/.test(name)) backdate(join(manifests, name));
      writeFileSync(join(disk, 'go'), '');
      await boot();
      await site.run(root, [...das, 'job', 'resume', 'last']);
      expect((await site.das('results', 'last')).match(/kept \d [^"\s]+/g)).toEqual([
        `kept 0 ${home}`,
        `kept 1 ${home}`,
      ]);
    },
    testMs,
  );
});
