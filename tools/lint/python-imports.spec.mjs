// @needs git python
// Checks that the Python modules form no cycle. Imports for types count too, and also imports inside functions.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { it } from 'node:test';

const root = join(import.meta.dirname, '../..');
const check = (cwd, files) =>
  spawnSync('python3', [join(import.meta.dirname, 'python-imports.py'), ...files], { cwd, encoding: 'utf8' });

const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '*.py'], { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)));
const { status, stdout, stderr } = check(root, files);

it('no Python modules import each other in a cycle', () => assert.equal(status, 0, stderr));

it('the check sees Python imports in functions, for types, of modules, and from other packages', () => {
  const edges = JSON.parse(stdout).map((pair) => pair.map((file) => basename(file, '.py')).join(' '));
  for (const edge of ['worker locks', 'state started', 'command failures', 'command json_types'])
    assert.ok(edges.includes(edge), edge);
});

it('the check finds a cycle', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'das-imports-'));
  context.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'a.py'), 'import b');
  writeFileSync(join(folder, 'b.py'), 'def load():\n  import a');

  assert.match(check(folder, ['a.py', 'b.py']).stderr, /CycleError/);
});
