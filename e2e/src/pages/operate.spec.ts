// @tier release
// These guides start and stop clusters, so they cannot share the cluster of run.spec.ts.
import { needs } from '@das/testing/run';
import { Namespace } from '../support/namespace.js';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python', 'root', 'iproute');

// The guide for a team uses fixed ports.
const network = new Namespace('operator');
beforeAll(() => network.open());
afterAll(() => network.close());

const pages = ['start', 'backup', 'team'].map((name) => `docs/guides/cluster/${name}.md`);

describe.each(pages)('%s', (page) => {
  const openTerminal = machineForTests('true', { network });

  it('works on a machine without a cluster', async () => {
    const { folder, shell } = openTerminal();
    try {
      // team.md asks the reader for the address of the machine.
      await shell('ADDR=127.0.0.1');
      await followSteps(listSteps(readPage(page)), folder, shell);
    } finally {
      // team.md starts a second cluster in the folder `~/drill`.
      await shell('[ -d ~/drill ] && das --home ~/drill down; das down');
    }
  }, 400_000);
});
