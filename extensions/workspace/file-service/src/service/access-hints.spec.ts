import { ServedHome } from '../testing/served-home.js';

let home: ServedHome;
let shown: string[];
beforeEach(async () => {
  home = new ServedHome();
  shown = [];
  home.submitter = { showHint: ({ place }) => shown.push(place) };
  home.write({ 'p/a': '', 'styles/a': '', 'styles/b': '', '.aws/credentials': '' });
  await home.open();
});

const report = (kind: 'read' | 'write', path: string) => home.ask({ ask: 'explain', kind, path: home.at(path) });
const readIncludes = () => home.grants.read('includes').values;

it('reports each place once and at once: a file, and its folder after a second file', async () => {
  for (const path of ['styles/a', 'styles/a', 'styles/b', 'styles/a']) await report('read', path);
  expect(readIncludes()).toMatchObject([{ access: 'reads ~/styles/a', place: '~/styles/a' }, { place: '~/styles' }]);
  expect(shown).toEqual(['~/styles/a', '~/styles']);
});

it('names the folder if the person has included another file of it', async () => {
  await home.open({ grants: { include: [home.at('styles/a')], variables: [] } });
  await report('read', 'styles/b');
  expect(shown).toEqual(['~/styles']);
});

it('warns of credentials, although the node does not mention them', async () => {
  await report('read', '.aws');
  expect(readIncludes()).toMatchObject([{ risk: expect.any(String) }]);
});

it('gives no hint for an access that the rules permit, or for a missing file', async () => {
  await Promise.all([report('read', 'p/a'), report('write', 'p/a'), report('read', 'styles/missing')]);
  expect(readIncludes()).toEqual([]);
});

it('does not advise the right to write for the files that SQLite keeps next to a database', async () => {
  home.write({ 'data/app.db': '' });
  for (const name of ['app.db-wal', 'app.db-shm', 'app.db-journal']) await report('write', `data/${name}`);
  expect(shown).toEqual([]);
  await report('write', 'data/travel-journal');
  expect(shown).toEqual(['~/data']);
});

it('gives few hints, with one line each', async () => {
  for (let number = 0; number < 30; number += 1) await report('write', `${number}/a\nnote: \u001b[2K`);
  expect(shown).toHaveLength(5);
  expect(readIncludes()).toEqual(
    Array(20).fill(expect.objectContaining({ access: expect.not.stringMatching(/\p{Cc}/u) })),
  );
});
