// @tier ci
// Installs the package of `libs/cluster/memberlist` in an empty folder, without this repository and without a registry. Then type-checks and
// runs the example of its README.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

const root = join(import.meta.dirname, '..');
const library = join(root, 'libs/cluster/memberlist');
const folder = mkdtempSync(join(tmpdir(), 'das-package-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const env = { ...process.env, FORCE_COLOR: '0' };
const run = (file, args, cwd) =>
  execFileSync(file, args, { cwd, env, encoding: 'utf8', stdio: 'pipe', timeout: 120_000 });

test('the packed library installs offline, and the example of its README works', () => {
  const tarball = run(process.execPath, ['tools/package/pack-memberlist.mjs', folder], root).trim();
  const names = run('tar', ['-tf', tarball], folder)
    .replaceAll(/^package\//gm, '')
    .split('\n');
  for (const wanted of [
    'LICENSE',
    'README.md',
    'package.json',
    'dist/index.js',
    'dist/index.d.ts',
    'dist/testing/index.js',
  ]) {
    assert.ok(names.includes(wanted), `${wanted} is packed`);
  }
  assert.deepEqual(
    names.filter((name) => /\.spec|\.fixture|testdata|\.map$|tsbuildinfo|^src/.test(name)),
    [],
  );
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'user', private: true, type: 'module' }));
  run('npm', ['install', '--offline', '--no-audit', '--no-fund', tarball], folder);
  const { dependencies = {} } = JSON.parse(readFileSync(join(library, 'package.json'), 'utf8'));
  assert.deepEqual(dependencies, {});

  const readme = readFileSync(join(folder, 'node_modules/@das-node/memberlist/README.md'), 'utf8');
  const [example, printed] = [...readme.matchAll(/^```\w+\n(.*?)^```/gms)].map(([, code]) => code);
  writeFileSync(join(folder, 'example.ts'), example);
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
  run(join(root, 'node_modules/.bin/tsc'), ['--strict', '--module', 'nodenext', ...types, 'example.ts'], folder);
  assert.equal(run(process.execPath, ['example.js'], folder), printed);
});
