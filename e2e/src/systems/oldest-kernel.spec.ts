// @tier systems
// The tests of the mount on Linux 5.10 and Python 3.9. The machine has a copy of the clone at the same path, so the cache of Jest is valid.
import { formatShellWords } from '@das/kernel';
import { needs } from '@das/testing/run';
import { repository } from '../support/harness.js';
import { addNodeJs } from './setups.js';
import { SystemSite } from './site.js';

needs('debian-11');
const site = new SystemSite();
const files = ['files', 'writes', 'connections'].map((name) => `src/mount-${name}.spec.ts`);

it('passes the tests of reads, writes and connections in a mount', async () => {
  const machine = await site.boot('lab', 'debian-11', [repository]);
  const clone = formatShellWords([repository]);
  const report = await machine.run(
    `${addNodeJs}
    mkdir -p ${clone}
    mount /dev/vdc ${clone}
    cd ${clone}/extensions/workspace/mount
    node ../../../node_modules/jest/bin/jest.js --runInBand --runTestsByPath ${files.join(' ')} 2>&1`,
    'root',
  );
  expect(report).toMatch(/^Test Suites: 3 passed, 3 total\nTests: +(\d+) passed, \1 total$/m);
});
