// @tier ci
import { rmSync } from 'node:fs';
import * as fc from 'fast-check';
import { ItemPaths } from '@das/path-rules';
import { ServedHome } from '../testing/served-home.js';

const outside = [
  'Documents/a',
  'Documents/bin/python3',
  'env/pyvenv.cfg',
  'env/bin/tool',
  'env/lib/a',
  '.notes/a',
  'out/old',
];
const targets = ['.', 'Documents', 'Documents/a', 'Documents/bin', 'env', 'env/bin/tool', '.notes', 'out', 'new'];
const probes = [...outside, ...targets, 'Documents/new', 'Documents/a.gz'];

const plainNames = 'gzip -k a.txt Documents src bin .venv node_modules python3 pyvenv.cfg conda-meta tmp d/x'.split(
  ' ',
);
const name = fc.constantFrom(
  ...plainNames,
  '...txt',
  '..txt',
  '.txt',
  '~',
  '$HOME',
  'x=..',
  'a ..',
  '{}',
  '*',
  '~/out',
);
/** The text of an entry: a link, or a file that names an interpreter. */
const entry = fc.constantFrom(...targets.map((target) => `-> ${target}`), '', '#!../env/bin/python3');
const piece = fc.constantFrom(...plainNames, '{}', '{.}', '{/}', '{//}', '{/.}');
const word = fc
  .tuple(
    fc.constantFrom('', '', './', '--in=', '$PWD/', '../p/', '~/out/'),
    piece,
    fc.constantFrom('', '', '/', '/a', '/*', '/Documents', '/bin/tool'),
  )
  .map((pieces) => pieces.join(''));
const command = fc.array(fc.oneof(word, word, word, fc.constantFrom('|', '>', ';')), { minLength: 1, maxLength: 8 });

it('no name or link inside the project changes what is granted outside it', async () => {
  const home = new ServedHome();
  home.write(Object.fromEntries(outside.map((path) => [path, ''])));
  const inProject = { PWD: 'p', PATH: 'p/.venv/bin', PYTHONPATH: 'p/src', VIRTUAL_ENV: 'p/.venv', TMPDIR: 'p/tmp' };
  const variables = Object.fromEntries(Object.entries(inProject).map(([key, path]) => [key, home.at(path)]));
  const code = {
    language: 'command',
    filename: '',
    digest: '',
    command: { run: 'shell', words: [], values: { count: 1 } },
  } as const;

  async function listZones(shellText: string, entries: ReadonlyArray<readonly [string, string]>): Promise<string[]> {
    for (const path of [home.at('p'), home.grants.path]) rmSync(path, { recursive: true, force: true });
    home.write({ 'p/plain': '' });
    // A name below a link would change the files outside.
    const distinct = new Map(entries.map((one) => [one[0].split('/')[0], one]));
    for (const [path, text] of distinct.values()) home.write({ [`p/${path}`]: text });
    await home.open({ code, shellText, variables });
    new ItemPaths(home.manifest, home.grants).addItems(
      ['plain', ...entries.map(([path]) => path)].map((item) => JSON.stringify(item)),
    );
    return Promise.all(probes.map(async (path) => `${path} is ${(await home.stat(path)).zone}`)).finally(() =>
      home.service.close(),
    );
  }

  const property = fc.property(command, fc.array(fc.tuple(name, entry), { minLength: 4 }), async (words, entries) => {
    expect(await listZones(words.join(' '), entries)).toEqual(await listZones(words.join(' '), []));
  });
  await fc.assert(property, { numRuns: 60 });
});
