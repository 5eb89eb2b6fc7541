// @tier ci
import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ValueRules } from '@das/contracts/parallel';
import { ServedHome } from '../testing/served-home.js';
import type { WorkspaceManifest } from '@das/local-workspaces';
import { ItemPaths } from '@das/path-rules';

let home: ServedHome;
beforeEach(() => {
  home = new ServedHome();
});

const join = (...paths: string[]): string => paths.map((path) => home.at(path)).join(':');
const create = (...paths: string[]): void => home.write(Object.fromEntries(paths.map((path) => [path, ''])));

async function expectZones(expected: Readonly<Record<string, readonly string[]>>): Promise<void> {
  const found: Record<string, string[]> = {};
  for (const path of Object.values(expected).flat()) (found[(await home.stat(path)).zone] ??= []).push(path);
  expect(found).toEqual(expected);
}

describe('the environments of a job', () => {
  it('have the marker of an installation, and other search paths are data', async () => {
    const zones = {
      software: [
        '.local/bin/a',
        '.pyenv/versions/a',
        'R/x86_64-pc-linux-gnu-library/a',
        'rlib/a/Meta/package.rds',
        'tool/share/man/a',
        'p/web/node_modules/a',
      ],
      readable: ['bin/a', 'Dropbox/bin/a', 'modules/a', 'texmf/tex/a.sty'],
      private: [
        'a',
        'Dropbox/a',
        'R/thesis.R',
        'go/src/a',
        'tool/notes',
        'relative/a',
        '.local/share/a',
        'modules/own',
        '.pyenv/own',
      ],
      work: ['p/a', 'p/src/a', 'p/build/bin/a'],
    };
    create(
      ...Object.values(zones).flat(),
      '.pyenv/shims/a',
      '.pyenv/libexec/pyenv',
      'modules/shims/a',
      '.local/shims/a',
    );
    for (const path of ['.pyenv', '.pyenv/own', 'modules/own']) chmodSync(home.at(path), 0o700);
    const PATH = `${join('.pyenv/shims', '.local/shims', 'bin', '.', 'p', 'p/build/bin', 'tool/bin', 'Dropbox/bin')}:../relative:${dirname(home.path)}`;
    await home.open({ variables: { PATH, R_LIBS: join('rlib'), PYTHONPATH: join('modules', 'p/src') } });
    await expectZones(zones);
  });

  it('can have the umask 077, and a word can name their program', async () => {
    create('env/pyvenv.cfg', 'env/lib/a', 'env/bin/tool');
    execFileSync('chmod', ['-R', 'go=', home.at('env')]);
    await home.open(withText('nice ~/env/bin/tool {}'));
    await expectZones({ software: ['env/lib/a'] });
  });

  it('do not include the folder of a script, whose reads are listed', async () => {
    create('Documents/a.py', 'Documents/helper.py', 'Documents/own');
    chmodSync(home.at('Documents/own'), 0o600);
    await home.open({ codeFolder: home.at('Documents') });
    await expectZones({ readable: ['Documents/helper.py'], private: ['Documents/own'] });
    await home.read('Documents/helper.py');
    expect(home.grants.listReads()).toEqual({ 'lab-2': [home.at('Documents/helper.py')] });
  });

  it.each(['codeFolder', 'modulePath'])('open only what Python can import from the %s', async (field) => {
    const zones = {
      readable: ['d/helper.py', 'd/tools/größe.py', 'd/fast.cpython-311-x86_64-linux-gnu.so'],
      cache: ['d/__pycache__/helper.cpython-311.pyc'],
      private: ['d/bank/statement.txt', 'd/a.pdf', 'd/old-code/a.py', 'd/.a.py', 'd/a.b.py', 'd/__pycache__/a'],
    };
    create(...Object.values(zones).flat());
    await home.open(field === 'codeFolder' ? { codeFolder: home.at('d') } : { modulePath: [home.at('d')] });
    await expectZones(zones);
    await expectZones({ readable: ['d', 'd/tools'], private: ['d/old-code'] });
  });

  it('include each conda environment, and each venv with its base', async () => {
    const software = [
      'conda/envs/a/share/a',
      'python/lib/pkgconfig/a',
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
    await expectZones({ readable: ['site/a.py', 'flat/package/a.py', 'flat/single.py'], private: ['flat/notes.txt'] });
  });

  it('do not depend on a program that a node has planted in the #! line of a data file', async () => {
    create('diary/a');
    home.write({ 'p/words.txt': '#!./python3\n', 'p/python3': `#!/bin/sh\necho ${home.at('diary')}` });
    chmodSync(home.at('p/python3'), 0o755);
    await home.open({ shellText: 'grep -f words.txt {}' });
    await expectZones({ private: ['diary/a'] });
  });
});

const withText = (
  shellText: string,
  values: ValueRules = { count: 1, fields: 'possible' },
): Partial<WorkspaceManifest> => ({
  code: { language: 'command', filename: 'command', digest: 'd', command: { run: 'shell', words: [], values } },
  shellText,
});

async function open(job: Partial<WorkspaceManifest>, ...items: unknown[]): Promise<void> {
  await home.open(job);
  new ItemPaths(home.manifest, home.grants).addItems(items.map((item) => JSON.stringify(item)));
}

describe('the words of a command', () => {
  it.each<[string, Record<string, string[]>]>([
    ['convert {} ../out/{/}', { work: ['out/new', 'out/a'], private: ['out', 'out/b', 'ref/a'] }],
    ['tool --to="$HOME/my out/x-{#}.txt"', { work: ['my out/x-1.txt'], private: ['my out/a'] }],
    ['tool ~/new/deep/{}', { work: ['new', 'new/deep/a'], private: ['other'] }],
    ['cat ~/ref/{}* ~/out/*.txt', { private: ['ref/b', 'out/b'] }],
    [`sh -c 'cat ~/ref/a > \${OUT}/{}'`, { readable: ['ref/a'], work: ['out/a'], private: ['ref/b'] }],
    ['samtools view -T../ref/a {} # ~/out', { readable: ['ref/a'], private: ['out/a'] }],
    ['grep -r x ~/ref', { readable: ['ref/a'], private: ['ref/own'] }],
    ['cat ~/ref/own', { readable: ['ref/own'] }],
    ['cut -d / -f 1 .. ~/ > ~/{}.txt', { private: ['ref/a', 'new.txt', '.'] }],
    ['echo > ~/.notes/{}', { readable: ['.notes/a'] }],
    ['cat ~/.ssh/id ~/.netrc', { private: ['.ssh/id', '.netrc'] }],
  ])('%s', async (text, zones) => {
    create('out/a', 'out/b', 'my out/a', 'ref/a', 'ref/b', 'ref/own', '.notes/a', '.ssh/id', '.netrc');
    chmodSync(home.at('ref/own'), 0o600);
    await open({ ...withText(text), variables: { OUT: home.at('out') } }, 'a');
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

it('~/.config/das/include permits paths for all jobs, and refuses a line that is no path', async () => {
  create('.dbt/a', 'my out/a');
  home.write({ '.config/das/include': '# tools\n~/.dbt/\n\n~/my out:rw\n' });
  await home.open();
  await expectZones({ state: ['.dbt/a'], work: ['my out/a'], private: ['.config/das/include'] });
  home.write({ '.config/das/include': '~/a\n.env' });
  await expect(home.open({ params: { other: 1 } })).rejects.toThrow('line 2 of ~/.config/das/include');
});

it('only the places that programs rebuild are caches', async () => {
  create('.cache/torch/model', '.cache/fontconfig/a', 'p/node_modules/a');
  await home.open();
  await expectZones({
    cache: ['.cache/fontconfig/a', '.cache/go-build/a', 'p/node_modules/.cache/a'],
    state: ['.cache', '.cache/x', '.cache/undo/a', '.cache/torch/model', '.cache/torch/result'],
    software: ['p/node_modules/.results'],
  });
});

it('the logs of npm look empty, unless the job names them', async () => {
  home.write({ '.npm/_logs/a.log': 'text' });
  const path = home.at('.npm/_logs');
  await home.open();
  expect(await home.ask({ ask: 'list', path, from: 0 })).toEqual({ answer: 'list', names: [] });
  expect(await home.stat('.npm/_logs/a.log')).toEqual({ zone: 'cache', error: 'ENOENT' });
  await home.open(withText('grep -r {} ~/.npm/_logs'));
  expect(await home.read('.npm/_logs/a.log')).toBe('text');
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
  it('grant a file with its siblings and new neighbours, a folder with its content, and an output', async () => {
    create('films/a.b.mp4', 'films/a.b.en.srt', 'films/c.mp4', 'data/sub/a', 'out/old', 'disk/f', 'disk/g');
    home.write({ link: '-> disk' });
    await open(
      {},
      '../films/a.b.mp4',
      { '../out/old': home.at('data') },
      ['../out/new', '../link/f'],
      '..',
      '/',
      '/a\0b',
    );
    await expectZones({
      work: ['films/a.b.mp4', 'films/new.txt', 'data/sub/a', 'out/new', 'disk/f'],
      readable: ['films/a.b.en.srt'],
      private: ['films/c.mp4', 'films', 'out/old', 'disk/g', '.'],
    });
  });

  it.each<[title: string, command: string, item: unknown, folder?: string]>([
    ['links with the names of words', 'gzip -k {}', 'a.txt'],
    ['a link among the items', 'cat {} {}/a', 'link.txt'],
    ['a link among the items of another folder', 'cat {}', '../download/link.txt'],
    ['an unused cell', 'echo {name}', { name: 'a', note: '../Documents' }],
    ['an unused part of a value', 'echo {/}', '../Documents'],
    ['a word in the home', 'grep Documents {}', 'Documents', '.'],
    ['an output in it', 'cp {} ~/Documents/{/}.out', 'a'],
    ['a name without a stem', 'cp {} ~/Documents/{.}', '.txt'],
    ['a name whose stem is ..', 'ls {.}/Documents', '...txt'],
    ['a name without a folder', 'mkdir -p ~/Documents/{//}', 'a'],
    ['a value that leaves its folder', 'cat ~/download/{}', '../Documents/a'],
    ['a name that completes a path in the home', 'unzip {} -d ../{.}', 'Documents.zip'],
    ['words after cd', 'cd build; cmake ../Documents; cat {}', '../Documents/a'],
    ['the folder of an item', 'convert {} --to {//}', '../Documents/b'],
    ['a value with syntax', 'sh -c "cat {}"', 'a x=~/Documents $HOME/Documents'],
  ])('open no folder through %s', async (_, command, item, folder = 'p') => {
    create('Documents/a');
    for (const link of ['p/gzip', 'p/-k', 'p/link.txt', 'download/link.txt']) home.write({ [link]: '-> Documents' });
    await open({ ...withText(command), folder: home.at(folder) }, item);
    await expectZones({ private: ['Documents', 'Documents/a'] });
  });

  it.each<[string, ValueRules, unknown, Record<string, string[]>]>([
    ['cat ~/d/{2}', { count: 2 }, ['a', 'b'], { work: ['d/b'], private: ['d/a'] }],
    ['cat ~/d/{}', {}, ['a', 'b'], { work: ['d/a'], private: ['d/b'] }],
    ['cat ~/d/{}', { repeats: true }, ['a', 'b'], { work: ['d/a', 'd/b'] }],
    ['cat ~/d/%%', { count: 1, spellings: [{ name: '', text: '%%' }] }, 'a', { work: ['d/a'] }],
    ['cat {in.}', { count: 1, fields: 'possible' }, { in: '../d/a.x', other: null }, { work: ['d/a'] }],
    ['cat {}/*', { count: 1 }, '../d', { work: ['d/a'] }],
    ['{}', { count: 1 }, 'cat ~/d/a', { readable: ['d/a'], private: ['d/b'] }],
  ])('fill the words of %s with the rules %j', async (command, rules, item, zones) => {
    create('d/a', 'd/b');
    await open(withText(command, rules), item);
    await expectZones(zones);
  });

  it('in the home grant only their words and the names with their stems', async () => {
    create('film.mp4', '.notes');
    await open({ ...withText('convert {} small-{}'), folder: home.path }, 'film.mp4', '.notes');
    await expectZones({
      work: ['film.mp4', 'film.srt', 'small-film.mp4'],
      readable: ['.notes'],
      private: ['random.py', 'bin/ls'],
    });
  });

  it.each([
    ['gzip {}', 257],
    ['cp {} ../out/{/}', 1_001],
  ])('of the project are stored only if %s needs them', async (command, count) => {
    await open(withText(command), ...Array.from({ length: 1_000 }, (_, at) => `in/${at}`), '../a');
    const { values } = home.grants.read('items');
    expect(values.length).toEqual(count);
    expect(values.at(-1)).toEqual([1_001, '"../a"']);
  });
});
