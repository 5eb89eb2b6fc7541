import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { followImports } from './imports.js';
import { findIncludedFiles } from './include.js';
import { addPackageFiles, placeModules } from './module-files.js';
import { createProjectTest } from './project.js';

/** Writes a home folder, and returns a function that lists the bundle of the first file. */
function createProject(files: Record<string, string>) {
  const home = createTestFolder();
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text);
  }
  const entry = join(home, Object.keys(files)[0]!);
  const listSent = async (...include: string[]): Promise<string[]> => {
    const code = placeModules(
      await followImports(entry),
      dirname(entry),
      await findIncludedFiles(dirname(entry), include),
    );
    const sent = await addPackageFiles(code, { env: { HOME: home }, named: [entry], field: 'SCRIPT' });
    return [...new Set(sent.map(({ path }) => path))].sort();
  };
  return { home, listSent };
}

describe('the files of a module', () => {
  it('are the code that it imports, also from the folders above it, and no data', async () => {
    const { listSent } = createProject({
      'app/src/job.js': `import '../lib/a.js'; import '#b'; import './missing.js'; require('./table');
        path.resolve('./private.json'); require('./.env');`,
      'app/package.json': '{ "imports": { "#b": "./lib/b.js" } }',
      'app/lib/a.js': "import '../src/job.js'; import 'used';",
      'app/lib/b.js': '',
      'app/node_modules/used/package.json': '{}',
      ...Object.fromEntries(
        ['table.json', 'private.json', '.env', 'data.csv'].map((name) => [`app/src/${name}`, '{}']),
      ),
    });
    expect(await listSent('data.csv')).toEqual([
      'data.csv',
      'lib/a.js',
      'lib/b.js',
      'node_modules/used/package.json',
      'package.json',
      'src/data.csv',
      'src/job.js',
      'src/table.json',
    ]);
  });

  it('include the configuration of TypeScript, and the modules behind its aliases', async () => {
    const files = {
      'nx/apps/api/job.ts': "import { a } from '@org/util'; import '@org/deep/b.js';",
      'nx/apps/api/tsconfig.json': '{ "references": [{ "path": "./tsconfig.app.json" }], }',
      'nx/apps/api/tsconfig.app.json':
        '/* A comment. */ { "extends": ["../../tsconfig.base", "shared/tsconfig.json"] }',
      'nx/tsconfig.base.json': JSON.stringify({
        compilerOptions: { paths: { '@org/util': ['libs/util'], '@org/*': ['wrong/*'], '@org/deep/*': ['libs/*'] } },
      }),
      'nx/libs/util/index.ts': '',
      'nx/libs/b.ts': '',
      'nx/node_modules/shared/tsconfig.json': '{}',
      'nx/node_modules/typescript/package.json': '{ "version": "5.9.0" }',
    };
    const paths = Object.keys(files).map((path) => path.slice('nx/'.length));
    expect(await createProject({ ...files, 'nx/wrong/deep/b.ts': '' }).listSent()).toEqual(paths.sort());
  });

  it.each([
    ['downloads/app/src/job.ts', ['downloads/app/lib.json']],
    ['job.ts', []],
  ])('belong to the project of %s, which can come from a stranger', async (script, expected) => {
    const wanted = [
      'downloads/app/lib.json',
      'downloads/other.json',
      'documents/taxes.json',
      '.config/state.json',
      '.hidden.json',
    ];
    const up = '../'.repeat(script.split('/').length - 1) || './';
    const { home } = createProject({
      [script]: [...wanted, 'downloads/app/link.json'].map((path) => `import '${up}${path}';`).join(''),
      ...Object.fromEntries([...wanted, 'downloads/app/package.json'].map((path) => [path, '{}'])),
      'downloads/app/tsconfig.json': '{ "extends": "../../documents/taxes.json" }',
    });
    symlinkSync(join(home, 'documents/taxes.json'), join(home, 'downloads/app/link.json'));
    const isWanted = createProjectTest(join(home, script), { cwd: home, env: { HOME: home } });
    const { modules, configuration } = await followImports(join(home, script), { isWanted });
    expect(modules.slice(1)).toEqual(expected.map((path) => join(home, path)));
    expect(configuration.join()).not.toContain('taxes');
  });

  it('never include credentials, also behind a link', async () => {
    const { home, listSent } = createProject({
      'app/job.js': "require('./settings.json')",
      '.docker/config.json': '{}',
    });
    symlinkSync(join(home, '.docker/config.json'), join(home, 'app/settings.json'));
    await expect(listSent()).rejects.toThrow('is never sent');
  });
});
