// @tier ci
// @needs git
// Lets npm install a small repository that has the launcher and the script `prepare` of this one. e2e installs the real repository.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';

const root = join(import.meta.dirname, '../..');
const folder = mkdtempSync(join(tmpdir(), 'das-git-'));
const clone = join(folder, 'clone');
const env = { PATH: process.env.PATH, HOME: folder, npm_config_offline: 'true', npm_config_audit: 'false' };
const run = (cwd, line) => spawnSync('sh', ['-ec', line], { cwd, env, encoding: 'utf8' });

const pack = `import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { packFolder } from './pack-folder.mjs';
await packFolder(process.argv[2], (folder) => {
  cpSync('das', folder + '/das');
  mkdirSync(folder + '/dist');
  writeFileSync(folder + '/dist/das.js', 'console.log("built")');
  return { name: 'das-node', version: '1.0.0', bin: { das: './das' } };
});`;

before(() => {
  const { name, bin, scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const tools = ['prepare', 'read-head', 'package/prepare-dependency', 'package/pack-folder'];
  for (const file of ['das', '.gitignore', ...tools.map((tool) => `tools/${tool}.mjs`)])
    cpSync(join(root, file), join(clone, file));
  writeFileSync(join(clone, 'tools/package/pack.mjs'), pack);
  const manifest = { name, version: '1.0.0', bin, scripts: { prepare: scripts.prepare } };
  writeFileSync(join(clone, 'package.json'), JSON.stringify(manifest));
  const commit = 'git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm first';
  assert.equal(run(clone, commit).status, 0);
});
after(() => rmSync(folder, { recursive: true }));

function installAndRun(name, flags) {
  mkdirSync(join(folder, name));
  return run(join(folder, name), `echo {} >package.json; npm install ${flags} git+file://${clone} >&2; npx das`);
}

it('a Git dependency becomes the package', () => {
  const { stdout, stderr } = installAndRun('plain', '');
  assert.equal(stdout, 'built\n', stderr);
});

it('a Git dependency whose script has not run explains how to install it', () =>
  assert.match(installAndRun('unbuilt', '--ignore-scripts').stderr, /not built at its installation\nhint: /));

it('the script leaves the clone of a person as it is', () => {
  assert.equal(run(clone, 'npm run prepare; node tools/package/prepare-dependency.mjs').status, 0);
  assert.ok(existsSync(join(clone, 'tools/package/pack.mjs')));
});
