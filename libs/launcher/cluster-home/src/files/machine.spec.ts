import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type Machine, findHostFolder, getJoinHome, linkHostFolders } from './machine.js';

it('a renamed host finds its folders, and other hosts and containers do not get them', () => {
  const parent = join(createTestFolder(), 'das');
  const find = (machine: Machine): string => getJoinHome(findHostFolder(parent, machine), machine);
  const home = join(parent, 'old/hosts/old');
  mkdirSync(home, { recursive: true });
  for (const boot of ['1', '2', '2']) linkHostFolders(home, { host: 'old', boot });
  expect(find({ host: 'new', boot: '2' })).toBe(home);
  expect(find({ host: 'new', boot: '3' })).toBe(join(parent, 'new/hosts/new'));
  expect(find({ host: 'new', boot: '2', container: 'pid:[1]' })).toBe(join(parent, 'new'));
  expect(readdirSync(parent)).toEqual(['.boot-2', 'old']);
});
