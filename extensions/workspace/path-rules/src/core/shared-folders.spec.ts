import { listSharedFolders } from './shared-folders.js';
import { type PathRules, type Role, roles } from './zones.js';

function list(places: Partial<Record<Role, string[]>>): string[] {
  const rules = Object.fromEntries(roles.map((role) => [role, new Set(places[role])]));
  return listSharedFolders(rules as unknown as PathRules).filter((folder) => /^\/(usr|home|etc)/.test(folder));
}

it('shares the outermost folders of software', () => {
  const software = ['/usr/local/go', '/home/ann/conda/bin', '/home/ann/conda', '/etc/alternatives'];
  expect(list({ software, home: ['/home/ann'], work: ['/usr/share/dict'] })).toEqual(['/usr', '/home/ann/conda']);
});

it.each(['project', 'home'] as const)('shares no folder that contains a place of the role %s', (role) => {
  expect(list({ software: ['/usr/bin'], [role]: ['/usr/src/app'] })).toEqual(['/usr/bin']);
});

it.each(['project', 'work', 'named', 'included'] as const)('shares no folder within a place of the role %s', (role) => {
  expect(list({ software: ['/home/ann/app/.venv'], [role]: ['/home/ann/app'] })).toEqual(['/usr']);
});
