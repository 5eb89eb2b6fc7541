import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { removeUnusedFolders } from './home-setup.js';

it('removeUnusedFolders removes the folders of deleted nodes, except for output that is not committed yet', async () => {
  const home = createTestFolder();
  for (const kind of ['code', 'scratch', 'spool'])
    for (const node of ['here', 'deleted', 'waiting']) mkdirSync(join(home, kind, node), { recursive: true });
  writeFileSync(join(home, 'code', 'deleted', 'job.py'), '');
  writeFileSync(join(home, 'spool', 'waiting', 'a.out'), 'output');
  await removeUnusedFolders(home, ['here']);
  const left = ['code', 'scratch', 'spool'].flatMap((kind) =>
    ['here', 'deleted', 'waiting']
      .filter((node) => existsSync(join(home, kind, node)))
      .map((node) => `${kind}/${node}`),
  );
  expect(left).toEqual(['code/here', 'scratch/here', 'spool/here', 'spool/waiting']);
});
