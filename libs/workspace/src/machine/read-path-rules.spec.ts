import { execFileSync } from 'node:child_process';
import { chmodSync, rmSync, symlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { ServedHome } from '../testing/served-home.js';
import type { Proof } from '../core/proof.js';
import { ItemPaths } from '../proofs/item-paths.js';

let home: ServedHome;
beforeEach(() => void (home = new ServedHome()));

const join = (...paths: string[]): string => paths.map((path) => home.at(path)).join(':');
const create = (...paths: string[]): void => home.write(Object.fromEntries(paths.map((path) => [path, ''])));

async function expectZones(expected: Readonly<Record<string, readonly string[]>>): Promise<void> {
  const found: Record<string, string[]> = {};
  for (const path of Object.values(expected).flat()) (found[(await home.stat(path)).zone] ??= []).push(path);
  expect(found).toEqual(expected);
}

describe('the environments of a job', () => {
  it('follow from the search paths, but never contain the home', async () => {
    const software = [
      '.local/bin/a',
      '.local/lib/a',
      '.pyenv/versions/a',
      'cuda/lib64/a',
      'R/a',
      'node_modules/a',
      'modules/a',
      'texmf/tex/a.sty',
      'go/pkg/mod/a',
      'tool/share/a',
      'p/web/node_modules/a',
    ];
    const others = ['library/a', 'a', 'relative/a'];
    create(
      ...software,
      ...others,
      '.pyenv/shims/a',
      '.local/shims/a',
      'bin/a',
      'p/a',
      'p/src/a',
      'p/build/bin/a',
      '.local/share/a',
    );
    chmodSync(home.at('tool'), 0o700);
    const PATH = `${join('.local/bin', '.pyenv/shims', '.local/shims', 'bin', '.', 'p', 'p/build/bin', 'tool/bin', 'library/scripts')}:../relative:${dirname(home.path)}`;
    await home.open({ variables: { PATH, LD_LIBRARY_PATH: join('cuda/lib64'), PYTHONPATH: join('modules', 'p/src') } });
    await expectZones({
      software,
      private: others,
      state: ['.local/share/a'],
      work: ['p/a', 'p/src/a', 'p/build/bin/a'],
    });
  });

  it('include each venv and conda environment with its base', async () => {
    const software = [
      'conda/envs/a/share/a',
      'conda/pkgs/a',
      'tools/black/lib/a',
      'p/sub/.venv/lib/a',
      'python/include/a',
    ];
    create(
      ...software,
      'conda/conda-meta/a',
      'conda/envs/a/conda-meta/a',
      'python/bin/python3',
      'tools/black/bin/black',
      'diary/bin/a',
    );
    home.write({
      'bin/black': '-> tools/black/bin/black',
      'tools/black/pyvenv.cfg': `home = ${home.at('diary/bin')}`,
      'p/sub/.venv/pyvenv.cfg': `home = ${home.at('python/bin')}\n`,
    });
    await home.open({ variables: { PATH: join('bin'), CONDA_PREFIX: join('conda/envs/a') } });
    await expectZones({ software, private: ['diary/bin/a'] });
  });

  it('include what the interpreter imports, also editable packages', async () => {
    const python = execFileSync('python3', ['-c', 'import sys; print(sys.executable)'], { encoding: 'utf8' }).trim();
    create('site/a.py', 'flat/package/a.py', 'flat/notes.txt', 'flat/single.py');
    const mapping = { package: home.at('flat/package'), single: home.at('flat/single') };
    home.write({
      'site/sitecustomize.py': 'import __editable___flat_finder',
      'site/__editable___flat_finder.py': `MAPPING = ${JSON.stringify(mapping)}`,
      'bin/python3': `#!/bin/sh\nPYTHONPATH=${home.at('site')} exec ${python} "$@"`,
    });
    chmodSync(home.at('bin/python3'), 0o755);
    home.write({ 'p/python3': `#!/bin/sh\necho ${home.at('flat')}` });
    chmodSync(home.at('p/python3'), 0o755);
    await home.open({ variables: { PATH: join('bin') } });
    await expectZones({ software: ['site/a.py', 'flat/package/a.py', 'flat/single.py'], private: ['flat/notes.txt'] });
  });

  it('do not depend on a program that a node has planted in the #! line of a data file', async () => {
    create('diary/a');
    home.write({ 'p/words.txt': '#!./python3\n', 'p/python3': `#!/bin/sh\necho ${home.at('diary')}` });
    chmodSync(home.at('p/python3'), 0o755);
    await home.open({ shellText: 'grep -f words.txt {}' });
    await expectZones({ private: ['diary/a'] });
  });
});

const withText = (shellText: string): Partial<Proof> => ({
  code: { language: 'command', filename: 'command', digest: 'd', command: { run: 'shell', words: [], values: {} } },
  shellText,
});

describe('the words of a command', () => {
  it.each<[string, Record<string, string[]>]>([
    ['convert {} ../out/{/}', { work: ['out/new', 'out/a'], private: ['ref/a'] }],
    ['tool --to="$HOME/my out/x-{#}.txt"', { work: ['my out/a'] }],
    [`sh -c 'cat ~/ref/a > \${OUT}/{}'`, { readable: ['ref/a'], work: ['out/a'], private: ['ref/b'] }],
    ['samtools view -T../ref/a {} # ~/out', { readable: ['ref/a'], private: ['out/a'] }],
    ['grep -r x ~/ref', { readable: ['ref/a'], private: ['ref/own'] }],
    ['cat ~/ref/own', { readable: ['ref/own'] }],
    ['cut -d / -f 1 .. ~/ > ~/{}.txt', { private: ['ref/a', 'new.txt', '.'] }],
    ['echo > ~/.notes/{}', { readable: ['.notes/a'] }],
    ['cat ~/.ssh/id ~/.netrc', { private: ['.ssh/id', '.netrc'] }],
  ])('%s', async (text, zones) => {
    create('out/a', 'my out/a', 'ref/a', 'ref/b', 'ref/own', '.notes/a', '.ssh/id', '.netrc');
    chmodSync(home.at('ref/own'), 0o600);
    await home.open({ ...withText(text), variables: { OUT: home.at('out') } });
    await expectZones(zones);
  });

  it('in the home grant only the script', async () => {
    create('a.py', 'b.py');
    await home.open({ folder: home.path, codeFolder: home.path });
    await expectZones({ readable: ['a.py'], private: ['.', 'b.py'] });
  });
});

it('--include applies to the targets of links, and only :rw permits changes', async () => {
  create('dotfiles/rc', 'dotfiles/other', 'disk/a.txt', '.notes/a');
  home.write({ '.rc': '-> dotfiles/rc', data: '-> disk' });
  const include = ['.rc', 'data:rw', 'later/out:rw', '.notes:rw'].map((path) => home.at(path));
  await home.open({ grants: { include, variables: [] } });
  await expectZones({
    readable: ['dotfiles/rc'],
    work: ['disk/a.txt', 'later/out/a', '.notes/a'],
    private: ['dotfiles/other'],
  });
});

it('the own $TMPDIR of the person is work, but a shared one grants only new names', async () => {
  create('scratch/a');
  await home.open({ variables: { TMPDIR: home.at('scratch') } });
  await expectZones({ work: ['scratch/a'] });
  await home.open({ variables: { TMPDIR: '/tmp' } });
  expect(await home.ask({ ask: 'stat', paths: ['/tmp', '/tmp/das-free'] })).toMatchObject({
    facts: [{ zone: 'readable' }, { zone: 'work' }],
  });
});

describe('the items of a job', () => {
  const createPaths = (folder = 'p'): ItemPaths =>
    new ItemPaths({ folder: home.at(folder), variables: { HOME: home.path } }, home.grants);

  it('grant a file with its siblings and new neighbours, a folder with its content, and an output', async () => {
    create('films/a.b.mp4', 'films/a.b.en.srt', 'films/c.mp4', 'data/sub/a', 'out/old', 'disk/f', 'disk/g', 'far/x');
    home.write({ 'p/link': '-> disk', 'p/x': '-> far/x' });
    createPaths().add(['../films/a.b.mp4', home.at('data'), '../out/new', 'link/f', 'x', '..', '/', 'a\0b']);
    await home.open();
    await expectZones({
      work: ['films/a.b.mp4', 'films/a.b.en.srt', 'films/new.txt', 'data/sub/a', 'out/new', 'disk/f', 'far/x'],
      private: ['films/c.mp4', 'films', 'out/old', 'out/other', 'disk/g', '.'],
    });
  });

  it('in the home grant no hidden entry and no folder for programs', async () => {
    create('film.mp4', '.notes');
    createPaths('.').add(['film.mp4', '.notes', 'word']);
    await home.open({ folder: home.path });
    await expectZones({ work: ['film.mp4', 'new.txt'], readable: ['.notes'], state: ['.newrc'], software: ['bin/ls'] });
  });

  it('also count if they are appended, and keep their grants after their file is gone', async () => {
    create('data/a.txt');
    await home.open();
    await expectZones({ private: ['data/a.txt'] });
    createPaths().add(['../data/a.txt']);
    await expectZones({ work: ['data/a.txt'] });
    rmSync(home.at('data/a.txt'));
    await home.open();
    await expectZones({ work: ['data/a.txt.gz'] });
  });

  it('need no space for the plain files of the project and of a named folder', () => {
    create('p/in/a', 'data/a', 'disk/a');
    for (const link of ['p/in/link', 'p/link', 'data/link']) symlinkSync(home.at('disk/a'), home.at(link));
    const paths = createPaths();
    paths.addFolders([home.at('data')]);
    paths.add(Array.from({ length: 256 }, () => 'first'));
    const { end } = home.grants.read('items');
    for (const folder of ['', 'in/', '../data/', 'https://host/'])
      paths.add(Array.from({ length: 50_000 }, (_, at) => `${folder}${at}`));
    const leaving = ['in/link', 'link', '../data/link', '../disk/a'];
    paths.add(leaving);
    expect(home.grants.read('items', end).values).toEqual(leaving);
  });
});
