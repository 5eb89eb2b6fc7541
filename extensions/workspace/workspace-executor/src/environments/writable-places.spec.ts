import { execFileSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { createTempFolder, listDevices, openCaches, openNamedPlaces } from './writable-places.js';

function createHome(setup: string): string {
  const home = realpathSync(createTestFolder());
  execFileSync('sh', ['-ec', setup], { cwd: home });
  return home;
}

describe('the caches', () => {
  it('are the existing caches and the caches of well-known tools, but not the folder that contains them', async () => {
    const home = createHome('mkdir -p .cache/tool .npm .config disk/models; ln -s ../disk/models .cache/torch');

    const caches = await openCaches({ HOME: home }, []);

    const wanted = ['.cache/tool', '.cache/huggingface', '.npm', 'disk/models'].map((name) => `${home}/${name}`);
    expect(caches).toEqual(expect.arrayContaining(wanted));
    expect(caches.filter((path) => /\/\.(cache|config)$/.test(path))).toEqual([]);
  });

  it.each([
    ['mkdir -p .cache/das', '.cache/das'],
    ['mkdir -p moved/das', 'moved/das'],
    ['mkdir -p .cache/das/ssh; ln -s das/ssh .cache/link', '.cache/das/ssh'],
    ['mkdir -p .cache/nodes/own', '.cache/nodes'],
    ['mkdir .cache; ln -s .. .cache/link', '.'],
    ['mkdir .cache; ln -s / .cache/link', '/'],
  ])('include neither the files of das nor the home: %s', async (setup, path) => {
    const home = createHome(setup);

    const caches = await openCaches({ HOME: home, XDG_CACHE_HOME: `${home}/moved` }, [`${home}/.cache/nodes/own`]);

    expect(caches).not.toContain(realpathSync(path === '/' ? path : `${home}/${path}`));
  });

  it('include only known entries of a moved cache, and no unknown link, because both can lead to data', async () => {
    const home = createHome('mkdir -p .cache scratch/results data; ln -s ../data .cache/datasets');

    const caches = await openCaches({ HOME: home, XDG_CACHE_HOME: `${home}/scratch` }, []);

    expect(caches).toContain(`${home}/scratch/huggingface`);
    expect(caches.filter((path) => /\/(results|data)$/.test(path))).toEqual([]);
  });

  it.each([
    ['mkdir .texlive2024; ln -s ../papers .texlive2024/texmf-var', ''],
    ['mkdir -p .npm/moved; ln -s ../../papers .npm/moved/torch', '.npm/moved'],
    ['mkdir .npm papers/torch; ln -s ../papers .npm/moved', '.npm/moved'],
  ])('do not follow a link that an earlier item can have created: %s', async (setup, moved) => {
    const home = createHome(`mkdir papers; ${setup}`);

    const caches = await openCaches({ HOME: home, XDG_CACHE_HOME: moved && `${home}/${moved}` }, []);

    expect(caches.filter((path) => path.includes('/papers'))).toEqual([]);
  });

  it('do not include the entries of a home that is its own XDG_CACHE_HOME', async () => {
    const home = createHome('mkdir papers');
    expect(await openCaches({ HOME: home, XDG_CACHE_HOME: home }, [])).not.toContain(`${home}/papers`);
  });
});

describe('a path of --write', () => {
  const settings = { home: '/home/ann', transfer: { project: '/home/ann/app' } } as Parameters<
    typeof openNamedPlaces
  >[1];

  it('follows the home to the host, and is created there unless it lies in the project', async () => {
    const home = createHome('touch file');
    const paths = ['/home/ann/runs/a', '/home/ann/app/out', `${home}/file`];

    expect(await openNamedPlaces(paths, settings, home)).toEqual([`${home}/runs/a`, `${home}/file`]);
    expect(['runs/a', 'app'].map((name) => existsSync(`${home}/${name}`))).toEqual([true, false]);
  });

  it('keeps the host out of the job if it cannot be created', async () => {
    const home = createHome('touch file');
    await expect(openNamedPlaces([`${home}/file/a`], settings, home)).rejects.toThrow('for --write (ENOTDIR)');
  });
});

it('the temporary folder of a worker lies in the temporary folder of the login', async () => {
  const home = createHome(':');
  expect(dirname(await createTempFolder({ TMPDIR: home }, '/missing'))).toBe(home);
});

it('the ordinary devices include no disk', async () => {
  const devices = await listDevices();

  expect(devices).toContain('/dev/null');
  expect(devices.filter((path) => /^\/dev(\/(sd|vd|nvme|loop|mem).*)?$/.test(path))).toEqual([]);
});
