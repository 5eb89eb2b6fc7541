import { ServedHome } from '../testing/served-home.js';

let home: ServedHome;
beforeEach(async () => {
  home = new ServedHome();
  home.write({ 'p/a': '', 'styles/a': '', 'styles/b': '', '.aws/credentials': '' });
  await home.open();
});

const report = (kind: 'read' | 'write', path: string) => home.ask({ ask: 'explain', kind, path: home.at(path) });

it('gives each hint once, and keeps it for das job', async () => {
  for (const path of ['styles/a', 'styles/b']) await report('read', path);
  expect(home.notes).toEqual([expect.stringMatching(/^lab-2 may not read "~\/styles\/a".*--include ~\/styles/)]);
  expect(home.grants.read('hints').values).toEqual(home.notes);
});

it('warns of credentials, although the node does not mention them', async () => {
  await report('read', '.aws');
  expect(home.notes).toEqual([expect.stringMatching(/credentials|secret/)]);
});

it('gives no hint for an access that the rules permit, or for a missing file', async () => {
  await Promise.all([report('read', 'p/a'), report('write', 'p/a'), report('read', 'styles/missing')]);
  expect(home.notes).toEqual([]);
});

it('gives few hints, with one line each', async () => {
  for (let number = 0; number < 30; number += 1) await report('write', `${number}\nnote: \u001b[2K/a`);
  expect(home.notes).toHaveLength(10);
  expect(home.notes.join('')).not.toMatch(/\p{Cc}/u);
});
