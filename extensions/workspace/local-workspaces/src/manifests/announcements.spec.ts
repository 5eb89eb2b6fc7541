import { createTestFolder } from '@das/testing/folder';
import { markAnnounced } from './announcements.js';
import { ManifestFolder } from './manifest-folder.js';

it('an access is new only with another machine, folder or cluster', () => {
  const manifests = new ManifestFolder({ HOME: createTestFolder() });
  const isNew = (more: object) =>
    markAnnounced(manifests, { cluster: 'c', nodes: ['m2', 'm3'], folders: ['/p'], ...more });
  expect([{}, {}, { nodes: ['m3'] }].map(isNew)).toEqual([true, false, false]);
  expect([{ nodes: ['m2', 'm4'] }, { folders: ['/p', '/q'] }, { cluster: 'd' }].map(isNew)).toEqual([true, true, true]);
});
