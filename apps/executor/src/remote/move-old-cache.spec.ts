import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { moveOldCache } from './move-old-cache.js';

it('moves the cache of 0.2.0, and removes its folder after the last node', async () => {
  const home = createTestFolder();
  for (const node of ['a', 'b']) {
    mkdirSync(join(home, 'copies', node), { recursive: true });
    writeFileSync(join(home, 'copies', node, 'extent'), node);
  }
  for (const node of ['a', 'b', 'a', 'new']) await moveOldCache(join(home, 'remote-cache', node));
  expect(readdirSync(home, { recursive: true }).toSorted()).toEqual(
    ['', '/a', '/a/extent', '/b', '/b/extent'].map((path) => `remote-cache${path}`),
  );
});
