// @tier release
// These guides start and stop clusters, so they cannot share the cluster of run.spec.ts.
import { needs } from '@das/testing/run';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python');

describe.each(['docs/guides/cluster/start.md', 'docs/guides/cluster/backup.md'])('%s', (page) => {
  const openTerminal = machineForTests('true');

  it('works on a machine without a cluster', async () => {
    const { folder, shell } = openTerminal();
    try {
      await followSteps(listSteps(readPage(page)), folder, shell);
    } finally {
      await shell('das down');
    }
  }, 400_000);
});
