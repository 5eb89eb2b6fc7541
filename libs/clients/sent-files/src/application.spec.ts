import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { followApplication } from './application.js';

let root: string;

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true, mode: 0o755 });
    writeFileSync(join(root, path), text);
    chmodSync(join(root, path), 0o644);
  }
}

beforeEach(() => {
  root = createTestFolder();
  write({
    'package.json': '{}',
    'dist/audit/log.subscriber.js': "import 'pino';",
    'dist/pool/pool.spec.js': "import 'jest';",
    'dist/pool/pool.d.ts': '',
    'dist/templates/mail.hbs': '',
    'src/pool.ts': '',
  });
});

async function follow(text: string, included: readonly string[] = []) {
  write({ 'dist/pool/pool.js': text });
  const origin = { cwd: root, env: { HOME: '/nobody' }, included: included.map((path) => join(root, path)) };
  const { modules, packages, leftOut } = await followApplication(join(root, 'dist/pool/pool.js'), origin);
  const shorten = (paths: readonly string[]) => paths.map((path) => relative(root, path)).sort();
  return { modules: shorten(modules), packages: packages.map(({ name }) => name), leftOut: shorten(leftOut) };
}

describe('the code of a pool', () => {
  it('is only what it imports, if it searches for no modules', async () => {
    expect(await follow('/** Counts. */ const total = 2 *counts;')).toEqual({
      modules: ['dist/pool/pool.js'],
      packages: [],
      leftOut: ['dist/audit/**/*.js', 'dist/pool/*.js', 'src/**/*.ts'],
    });
  });

  it('has the source maps of its modules, and no others', async () => {
    write({ 'dist/pool/pool.js.map': '{}', 'dist/pool/pool.spec.js.map': '{}' });
    expect((await follow('')).modules).toEqual(['dist/pool/pool.js', 'dist/pool/pool.js.map']);
  });

  it.each([
    "[dir + '/../**/*.subscriber.js']",
    "'**/*.entity{.ts,.js}'",
    "'*.{js,ts}'",
    "({ entities: ['./dist/entities'] })",
    'readdirSync(__dirname)',
  ])('has all built modules with %s, and the packages of those that are no tests', async (text) => {
    expect(await follow(text)).toEqual({
      modules: ['dist/audit/log.subscriber.js', 'dist/pool/pool.js', 'dist/pool/pool.spec.js'],
      packages: ['pino'],
      leftOut: ['src/**/*.ts'],
    });
  });

  it('has no private file without an import, and misses it unless .dasignore lists it', async () => {
    write({ 'dist/keys.js': '', 'dist/main.js': "import './keys.json';", 'dist/keys.json': '', 'dist/.hidden.js': '' });
    for (const name of ['keys.js', 'keys.json']) chmodSync(join(root, 'dist', name), 0o600);
    const { modules, leftOut } = await follow("'*.js'");
    expect(modules.filter((path) => dirname(path) === 'dist')).toEqual(['dist/main.js']);
    expect(leftOut).toContain('dist/*.js');
    write({ '.dasignore': 'keys.js\nsrc/\n' });
    expect((await follow("'*.js'")).leftOut).toEqual([]);
  });

  it('has the imports of included modules, and the binary files of generated code', async () => {
    write({ 'dist/pool/compiler.wasm': '' });
    expect(await follow('', ['dist/audit/log.subscriber.js'])).toEqual({
      modules: ['dist/audit/log.subscriber.js', 'dist/pool/compiler.wasm', 'dist/pool/pool.js'],
      packages: ['pino'],
      leftOut: ['dist/pool/*.js', 'src/**/*.ts'],
    });
  });
});
