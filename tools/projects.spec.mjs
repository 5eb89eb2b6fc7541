// @tier ci
// Tests the workspace as a user of Nx sees it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { listSuites } from './test/suites.mjs';

const root = join(import.meta.dirname, '..');

function run(args, env = {}) {
  const options = { cwd: root, encoding: 'utf8', env: { ...process.env, NX_DAEMON: 'false', ...env } };
  const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
  assert.equal(status, 0, stdout + stderr);
  return { stdout, stderr };
}

it('the project files follow the table of projects', () => void run(['tools/sync-projects.mjs', '--check']));

it('each folder in apps/ is an application', () => {
  const { stdout } = run(['node_modules/.bin/nx', 'show', 'projects', '--type', 'app', '--json']);
  const missing = readdirSync(join(root, 'apps')).filter((name) => !JSON.parse(stdout).includes(name));
  assert.deepEqual(missing, ['tsconfig.json']);
});

/** Without these variables, Jest runs as it does for a person. */
const outsideQueue = { DAS_TEST_RUN: undefined, DAS_TEST_RESULTS: undefined };

it('the target `test` lists the spec files if a person calls it', () => {
  const options = ['--skip-nx-cache', '--exclude-task-dependencies', '--output-style=static'];
  const { stdout, stderr } = run(['node_modules/.bin/nx', 'test', 'kernel', ...options], outsideQueue);
  assert.match(stdout + stderr, /PASS.* \S*src\/.*format\.spec\.ts/);
});

it('Jest finds each spec file of each tier once', () => {
  const { stdout } = run(['node_modules/.bin/jest', '--listTests', '--json', '--skipFilter'], outsideQueue);
  const suites = listSuites().filter(({ name }) => name.endsWith('.ts'));
  assert.deepEqual(
    JSON.parse(stdout).sort(),
    suites.map(({ file }) => join(root, file)),
  );
});
