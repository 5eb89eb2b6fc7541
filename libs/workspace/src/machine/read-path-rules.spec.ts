import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { dirname } from 'node:path';
import { ServedHome } from '../testing/served-home.js';
import { listFileGrants } from './file-grants.js';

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
    ];
    const others = ['.local/share/a', 'library/a', 'a', 'relative/a'];
    create(...software, ...others, '.pyenv/shims/a', '.local/shims/a', 'bin/a', 'p/a', 'p/src/a');
    const PATH = `${join('.local/bin', '.pyenv/shims', '.local/shims', 'bin', '.', 'p')}:../relative:${dirname(home.path)}`;
    await home.open({ variables: { PATH, LD_LIBRARY_PATH: join('cuda/lib64'), PYTHONPATH: join('modules', 'p/src') } });
    await expectZones({ software, private: others, work: ['p/a', 'p/src/a'] });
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
    await home.open({ resumable: { variables: '', submittedAt: 0, shellText: 'grep -f words.txt {}' } });
    await expectZones({ private: ['diary/a'] });
  });
});

describe('the grants of a job', () => {
  it('in the home are only its script and its files', async () => {
    create('a.py', 'b.py', 'film.mp4', 'film.srt', 'data/a');
    const files = ['film.mp4', 'data', '.'].map((path) => home.at(path));
    await home.open({ folder: home.path, codeFolder: home.path, grants: { include: [], files, variables: [] } });
    await expectZones({
      software: ['a.py'],
      work: ['film.mp4', 'film.srt', 'new.txt', 'data/a'],
      private: ['.', 'b.py'],
    });
  });

  it('apply to the targets of links, and to new matches of a pattern', async () => {
    create('dotfiles/rc', 'dotfiles/other', 'disk/a.txt');
    home.write({ '.rc': '-> dotfiles/rc', data: '-> disk' });
    await home.open({ grants: { include: [home.at('.rc'), home.at('data/*.csv')], files: [], variables: [] } });
    await expectZones({ work: ['dotfiles/rc', 'disk/new.csv'], private: ['dotfiles/other', 'disk/a.txt'] });
  });

  it('omit the plain files of the project, and replace the home with the matches in it', () => {
    create('p/a', 'disk/a', 'b.txt');
    home.write({ 'p/data': '-> disk' });
    const named = ['p/a', 'p/data', 'p/data/a', '.'].map((path) => home.at(path));
    const job = { folder: home.at('p'), variables: { HOME: home.path } };
    expect(listFileGrants({ named, files: [{ path: home.at('b.txt') }] }, job)).toEqual(
      ['p/data', 'p/data/a', 'b.txt'].map((path) => home.at(path)),
    );
  });
});
