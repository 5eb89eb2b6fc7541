// Tests of the launcher `das` and of the loader of the bundles, each in a small installation.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { parseAst } from 'vite';
import { deferValues } from './package/defer-values.mjs';

const read = (path) => fs.readFileSync(new URL(path, import.meta.url));

/** Writes the files to a new folder, which is deleted after the test. */
function install(test, files) {
  const root = fs.mkdtempSync(join(tmpdir(), 'das start '));
  test.after(() => fs.rmSync(root, { recursive: true }));
  const write = (path, text) => {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), text, { mode: 0o755 });
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  return { root, write };
}

function installBundle(test) {
  const { root, write } = install(test, {
    'package.json': '{ "engines": { "node": ">=26" } }',
    'dist/load-bundle.js': read('package/load-bundle.cjs'),
    'dist/das.js': "require('./load-bundle.js')('das', process.argv[2]);",
    'dist/one.js': "console.log('one');",
    'dist/two.js': "console.log('two');\nconsole.log(new Error().stack);",
  });
  const folder = join(root, 'dist/code-cache');
  const start = (entry = 'one.js') =>
    execFileSync(process.execPath, ['dist/das.js', entry], { cwd: root, env: { HOME: root }, encoding: 'utf8' });
  const listCaches = (place = folder) => fs.readdirSync(place).map((name) => join(place, name));
  return { root, write, folder, start, listCaches };
}

it('the loader reuses a cache, and replaces it if it is damaged or stale', (test) => {
  const { write, start, listCaches } = installBundle(test);
  start();
  const [file] = listCaches();
  const { ino } = fs.statSync(file);
  assert.deepEqual([start(), fs.statSync(file).ino], ['one\n', ino]);
  fs.writeFileSync(file, fs.readFileSync(file).toString('latin1').replace('one', 'bad'), 'latin1');
  assert.equal(start(), 'one\n');
  write('dist/one.js', "console.log('new');");
  assert.equal(start(), 'new\n');
});

it('the loader deletes the caches of an earlier build, and keeps line numbers', (test) => {
  const { start, listCaches } = installBundle(test);
  start();
  for (const output of [start('two.js'), start('two.js')]) assert.match(output, /dist\/two\.js:2:13/);
  assert.deepEqual(
    listCaches().map((file) => file.slice(-6)),
    ['two.js'],
  );
});

it('the loader avoids a folder that others can write to, and works without any', (test) => {
  const { root, folder, start, listCaches } = installBundle(test);
  const second = join(root, '.local/state/das/.code-cache');
  fs.mkdirSync(folder);
  fs.chmodSync(folder, 0o770);
  start();
  assert.deepEqual([listCaches().length, listCaches(second).length], [0, 1]);
  fs.rmSync(second, { recursive: true });
  fs.writeFileSync(second, '');
  assert.equal(start(), 'one\n');
});

/** Installs the chunk `one.js`, which has `code` in a module of the contracts, and which imports `two.js`. */
function installDeferred(test, code) {
  const bundle = installBundle(test);
  const chunk = `const require_two = require("./two.js");\n// libs/foundation/contracts/dist/a.js\n${code}`;
  bundle.write('dist/one.js', deferValues(chunk, parseAst));
  bundle.write('dist/two.js', "console.log('loaded'); exports.make = (name) => (console.log(name), { name });");
  return bundle;
}

it('a chunk computes an import and a schema once, at the first use', (test) => {
  const code = `var a = require_two.make('a');
var b = require_two.make('b');
exports.b = b;
console.log('first');
console.log({ a }.a === a, { b: 1 }.b, exports.b.name);`;
  assert.equal(installDeferred(test, code).start(), 'first\nloaded\na\nb\ntrue 1 b\n');
});

it('a chunk keeps a variable that is assigned or hidden', (test) => {
  const code = `var a = Number(1);
var b = Number(2);
var c = Number(3);
a += 1;
console.log(a, ((b) => b)(5), b, (() => { const { c } = { c: 6 }; return c; })(), c);`;
  assert.equal(installDeferred(test, code).start(), '2 5 2 6 3\n');
});

it('a long command loads its unused imports, so that an upgrade cannot delete them first', (test) => {
  assert.equal(installDeferred(test, 'setTimeout(() => console.log("end"), 1100);').start(), 'loaded\nend\n');
});

it('the launcher prepares a clone only if a source has changed or an output is missing', (test) => {
  const { root, write } = install(test, {
    das: read('../das'),
    'tools/prepare.mjs': "process.stdout.write('prepare ');",
    'tools/das.cjs': "process.stdout.write('run');",
    'lib/src/a.ts': '',
    'lib/dist/a.js': '',
  });
  const start = () => execFileSync('sh', ['das'], { cwd: root, encoding: 'utf8' });
  const markChecked = (afterMs) => {
    write('dist/.checked', 'lib/src lib/dist\n');
    const time = new Date(fs.statSync(join(root, 'lib/src/a.ts')).ctimeMs + afterMs);
    fs.utimesSync(join(root, 'dist/.checked'), time, time);
  };
  assert.equal(start(), 'prepare run');
  markChecked(60_000);
  assert.equal(start(), 'run');
  // A restored file can have an old modification time.
  for (const path of ['lib/src/a.ts', 'lib/src']) fs.utimesSync(join(root, path), 0, 0);
  markChecked(-1);
  assert.equal(start(), 'prepare run');
  markChecked(60_000);
  fs.rmSync(join(root, 'lib/dist'), { recursive: true });
  assert.equal(start(), 'prepare run');
});
