import { chmodSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { followImports } from './imports.js';
import { findIncludedFiles } from './include.js';
import { addPackageFiles, placeModules } from './module-files.js';

let root: string;
beforeEach(() => {
  root = createTestFolder();
});

function write(path: string, text = ''): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

const install = (folder: string, needs: readonly string[] = []): void =>
  write(
    `${folder}/package.json`,
    JSON.stringify({ folder, dependencies: Object.fromEntries(needs.map((name) => [name, '*'])) }),
  );

/** Returns the folder on disk for each package of the bundle. The first of the sources in `app` is the script. */
async function findLayout(sources: Record<string, string>): Promise<Record<string, string>> {
  for (const [path, text] of Object.entries(sources)) write(`app/${path}`, text);
  const code = placeModules(await followImports(join(root, 'app', Object.keys(sources)[0]!)), join(root, 'app'), []);
  const found = await addPackageFiles({ ...code, files: [] }, { env: { HOME: root }, named: [], field: '' });
  return Object.fromEntries(
    found.map(({ path, full }) => [dirname(path), JSON.parse(readFileSync(full, 'utf8')).folder]),
  );
}

describe('the npm packages of a script', () => {
  it('include the generated folders from which they import, also with pnpm', async () => {
    const store = 'node_modules/.pnpm/client@1/node_modules';
    install(`${store}/@orm/client`);
    write(`${store}/@orm/client/index.js`, `{ "folder": "client", "text": "require('.orm/client')" }`);
    for (const name of ['.orm', '.other']) install(`${store}/${name}/client`);
    mkdirSync(join(root, 'node_modules/@orm'));
    symlinkSync(join(root, store, '@orm/client'), join(root, 'node_modules/@orm/client'));
    const layout = await findLayout({ 'job.js': "import '@orm/client';" });
    expect(Object.keys(layout)).toEqual(['node_modules/@orm/client', 'node_modules/.orm/client']);
  });

  it('are those that it imports at run time, also through its modules', async () => {
    const used = ['@s/a', 'b', 'c', 'd', 'e'];
    for (const name of [...used, 'fs', 'das', 'types', 'comment', 'test']) install(`node_modules/${name}`);
    const layout = await findLayout({
      'job.ts': `import {\n a } from '@s/a/sub'; import "b"; import type { T } from 'types'; import './lib/x.js';
        // import 'comment';
        import fs from 'fs'; import das from 'das'; await import('c'); require('absent');`,
      'lib/x.ts': "export * from 'd'; import e = require('e'); import '../job';",
      'job.spec.ts': "import 'test';",
    });
    expect(Object.keys(layout).sort()).toEqual(used.map((name) => `node_modules/${name}`));
  });

  it('come from the nearest folder, and each gets its own version of a dependency', async () => {
    install('app/node_modules/a');
    install('app/lib/node_modules/a');
    install('node_modules/a');
    install('node_modules/b', ['a', 'c', 'absent']);
    install('node_modules/c', ['b']);
    expect(
      await findLayout({ 'job.js': "import 'b'; import 'a'; import './lib'", 'lib/index.js': "import 'a'" }),
    ).toEqual({
      'node_modules/a': 'app/node_modules/a',
      'lib/node_modules/a': 'app/lib/node_modules/a',
      'node_modules/b': 'node_modules/b',
      'node_modules/b/node_modules/a': 'node_modules/a',
      'node_modules/c': 'node_modules/c',
    });
  });

  it('may be links, as with pnpm', async () => {
    install('store/a/node_modules/a', ['b']);
    install('store/b');
    for (const name of ['.env', '.das/token', '.git/config']) write(`store/b/${name}`, 'secret');
    write('store/b/.env.production', 'DB_PASSWORD=hunter2-hunter2');
    write('store/.dasignore', '.env*');
    mkdirSync(join(root, 'node_modules'));
    symlinkSync(join(root, 'store/a/node_modules/a'), join(root, 'node_modules/a'));
    symlinkSync(join(root, 'store/b'), join(root, 'store/a/node_modules/b'));
    expect(await findLayout({ 'job.js': "require('a')" })).toEqual({
      'node_modules/a': 'store/a/node_modules/a',
      'node_modules/b': 'store/b',
    });
  });

  describe('that are linked from a monorepo', () => {
    const hidden = ['.netrc', 'conf/.ssh/config', 'conf/db.env', 'key.txt', 'own/a.js'];

    async function listSent(): Promise<string[]> {
      const code = placeModules(await followImports(join(root, 'app/job.js')), join(root, 'app'), []);
      const sending = { env: { HOME: root }, named: [], field: '' };
      const found = await addPackageFiles({ ...code, files: [] }, sending);
      return found.map(({ path }) => path.replace('node_modules/a/', '')).sort();
    }

    beforeEach(() => {
      install('repo/a');
      write('app/job.js', "require('a')");
      for (const name of [...hidden, '.env.example', 'index.js', 'dump.sql', 'data/a.csv']) write(`repo/a/${name}`);
      write('repo/a/vars');
      symlinkSync('vars', join(root, 'repo/a/.env'));
      write('repo/.dasignore', '*.sql');
      write('repo/a/.dasignore', '/data');
      chmodSync(join(root, 'repo/a/key.txt'), 0o600);
      chmodSync(join(root, 'repo/a/own'), 0o700);
      mkdirSync(join(root, 'node_modules'));
      symlinkSync(join(root, 'repo/a'), join(root, 'node_modules/a'));
    });

    const decide = (...lines: string[]) => write('repo/a/.dasignore', ['/data', ...lines].join('\n'));

    it('are refused until .dasignore lists their private files', async () => {
      await expect(listSent()).rejects.toThrow('decision: .netrc, conf/.ssh/config, conf/db.env, key.txt, own/a.js, …');
      decide(...hidden, 'vars');
      write('repo/a/credentials.js.map');
      expect(await listSent()).toEqual(['credentials.js.map', 'index.js', 'package.json']);
    });

    it('send a hidden file only if their code imports it, or if .dasignore says so', async () => {
      for (const name of ['.dev.vars', '.gitignore', '.built/.more.js', '.built/data.bin']) write(`repo/a/${name}`);
      write('repo/a/index.js', "require('./.built/main')");
      write('repo/a/.built/main.js', "require('./.more')");
      decide(...hidden, 'vars');
      await expect(listSent()).rejects.toThrow(/decision: \.dev\.vars$/);
      decide(...hidden, 'vars', '!.dev.vars', '!key.txt');
      const built = ['.built/.more.js', '.built/data.bin', '.built/main.js'];
      expect(await listSent()).toEqual([...built, '.dev.vars', 'index.js', 'key.txt', 'package.json']);
      decide(...hidden, 'vars', '.dev.vars', '!conf/db.env');
      await expect(listSent()).rejects.toThrow(/decision: conf\/db\.env$/);
    });
  });

  it('lack the environment files of an installed copy, but keep its files with any mode', async () => {
    install('node_modules/a');
    chmodSync(join(root, 'node_modules/a/package.json'), 0o600);
    write('node_modules/a/.env.local', 'A=1');
    expect(await findLayout({ 'job.js': "require('a')" })).toEqual({ 'node_modules/a': 'node_modules/a' });
  });

  it('can be named in --include, although the default rules exclude them', async () => {
    const sent = ['node_modules/a/index.js', 'node_modules/a/node_modules/b/index.js'];
    for (const path of [...sent, 'node_modules/a/.env', 'node_modules/c/index.js']) write(path);
    symlinkSync('missing', join(root, 'unrelated'));
    expect((await findIncludedFiles(root, ['node_modules/a'])).map(({ path }) => path).sort()).toEqual(sent);
  });
});
