import { createTestFolder } from '@das/testing/folder';
import { markAnnounced } from './announcements.js';
import { ProofFolder } from './proof-folder.js';

it('an access is new only with another machine, folder or cluster', () => {
  const proofs = new ProofFolder({ HOME: createTestFolder() });
  const isNew = (more: object) =>
    markAnnounced(proofs, { cluster: 'c', nodes: ['m2', 'm3'], folders: ['/p'], ...more });
  expect([{}, {}, { nodes: ['m3'] }].map(isNew)).toEqual([true, false, false]);
  expect([{ nodes: ['m2', 'm4'] }, { folders: ['/p', '/q'] }, { cluster: 'd' }].map(isNew)).toEqual([true, true, true]);
});
