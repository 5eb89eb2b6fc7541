// @tier ci
// @needs prometheus
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';

const folder = join(import.meta.dirname, '../infra/prometheus');
const read = (name) => readFileSync(join(folder, name), 'utf8');

function runPromtool(...words) {
  const { status, stdout, stderr, error } = spawnSync('promtool', words, { cwd: folder, encoding: 'utf8' });
  assert.equal(status, 0, error?.message ?? stdout + stderr);
}

it('the alert rules pass their tests', () => runPromtool('test', 'rules', 'alert-cases.yml'));

it('each alert rule has a test', () => {
  const names = read('alerts.yml').match(/(?<=- alert: )\w+/g);
  const tests = read('alert-cases.yml');
  assert.deepEqual(
    names.filter((name) => !new RegExp(`\\b${name}\\b`).test(tests)),
    [],
  );
});

it('the configurations of both Compose files are valid', () =>
  runPromtool('check', 'config', '--syntax-only', 'prometheus.yml', 'services.yml'));
