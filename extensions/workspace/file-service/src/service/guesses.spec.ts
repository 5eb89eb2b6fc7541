import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { hasOwnZone } from '@das/path-rules';
import { ServedHome } from '../testing/served-home.js';

let home: ServedHome;
beforeEach(() => {
  home = new ServedHome();
  home.write({
    'bin/pyvenv.cfg': '',
    'bin/tool': '',
    'bin/__pycache__/a.pyc': '',
    'p/a.txt': '',
    'diary/a.txt': '',
    '.ssh/id': '',
  });
});
afterEach(() => home.service.close());

const open = (include: string[] = []) =>
  home.open({ variables: { PATH: home.at('bin') }, grants: { include, variables: [] } });
async function askNames(path: string, factsMax = 9) {
  const reply = await home.ask({ ask: 'names', path: home.at(path), factsMax });
  if (reply.answer !== 'names') throw new Error(JSON.stringify(reply));
  return reply;
}
async function askHints(path: string) {
  const reply = await home.ask({ ask: 'hints', path });
  return reply.answer === 'hints' ? reply.paths : undefined;
}

describe('the names of a folder', () => {
  it('come with their facts if they are few', async () => {
    await open();
    const { names, facts } = await askNames('bin');
    expect(facts).toEqual(await Promise.all(names.map((name) => home.stat(`bin/${name}`))));
    expect({ names: names.toSorted(), facts: (await askNames('bin', 1)).facts }).toEqual({
      names: ['__pycache__', 'pyvenv.cfg', 'tool'],
      facts: undefined,
    });
  });

  it.each(['p', 'diary', '.ssh', '.', 'bin/tool', 'none'])(
    'are not given for %s, which is no folder of software',
    async (path) => {
      await open();
      expect(await askNames(path)).toEqual({ answer: 'names', names: [] });
    },
  );

  it.each(['bin', 'bin/__pycache__'])('predict the answer for each name that %s lacks', async (folder) => {
    await open();
    const { missing } = await askNames(folder);
    const names = [
      'libm.so.6',
      'id_rsa',
      'a.pem',
      'credentials',
      'node_modules',
      'dconf',
      '.lock',
      '.das',
      '__pycache__',
    ];
    for (const path of names.map((name) => `${folder}/${name}`).filter((one) => !hasOwnZone(`/${one}`)))
      expect({ path, stat: await home.stat(path) }).toEqual({ path, stat: { zone: missing, error: 'ENOENT' } });
  });

  it('predict nothing if a missing name may be written', async () => {
    await open([`${home.at('bin/new')}:rw`]);
    expect({ missing: (await askNames('bin')).missing, zone: (await home.stat('bin/new')).zone }).toEqual({
      missing: undefined,
      zone: 'work',
    });
  });
});

describe('the hints for a program', () => {
  it('name the libraries that ldd finds', async () => {
    await open();
    const program = realpathSync('/bin/ls');
    const libraries = [...execFileSync('ldd', [program], { encoding: 'utf8' }).matchAll(/\/\S+/g)].map(([path]) =>
      realpathSync(path),
    );
    const hinted = (await askHints(program))!.filter(({ extents }) => extents.length > 0).map(({ path }) => path);
    expect(hinted.toSorted()).toEqual([program, ...libraries].toSorted());
  });

  it('are empty for a private program, and for a file that is no program', async () => {
    copyFileSync('/bin/ls', home.at('diary/ls'));
    home.write({ 'bin/broken': Buffer.concat([Buffer.from('\x7fELF\x02\x01'), Buffer.alloc(200, 0xff)]) });
    await open();
    expect(await askHints(home.at('diary/ls'))).toEqual([]);
    expect(await askHints(home.at('bin/broken'))).toMatchObject([{ extents: [] }]);
  });

  it('name no library in a private folder', async () => {
    const libc = /\/\S+libc\.so\S*/.exec(execFileSync('ldd', ['/bin/ls'], { encoding: 'utf8' }))![0];
    mkdirSync(home.at('lib'));
    copyFileSync(libc, join(home.at('diary'), 'libc.so.6'));
    await home.open({ variables: { LD_LIBRARY_PATH: `${home.at('lib')}/../diary/x/..` } });
    const zones = (await askHints(realpathSync('/bin/ls')))!.map(({ facts }) => facts.zone);
    expect(new Set(zones)).toEqual(new Set(['software']));
  });
});
