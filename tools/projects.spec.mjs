// @tier ci
// Tests the workspace as a user of Nx sees it.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';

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

it('the target `test` lists the spec files if a person calls it', () => {
  // Another name for the task keeps the results of the real one.
  const env = { NX_TASK_TARGET_PROJECT: 'projects-spec', DAS_TEST_REPORTS: undefined, DAS_TEST_COVERAGE: undefined };
  try {
    const { stderr } = run(['tools/test/task.mjs', 'libs/kernel', 'format.spec'], env);
    assert.match(stderr, /PASS.* \S*src\/.*format\.spec\.ts/);
  } finally {
    rmSync(join(root, 'coverage/projects-spec'), { recursive: true, force: true });
  }
});
