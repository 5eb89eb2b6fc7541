// @tier ci
// @needs git
// Tests the release in a temporary repository that has the manifests of this one, and lints the workflows.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { unlink } from './package/unlink.mjs';
import { addRelease, readNotes, readSection } from './release/changelog.mjs';
import { needs } from './test/needs.mjs';

const root = join(import.meta.dirname, '..');
const folder = mkdtempSync(join(tmpdir(), 'das-release-'));
const manifests = ['', 'apps/cli/', 'apps/membership/', 'libs/cluster/memberlist/'].map(
  (path) => `${path}package.json`,
);
const versioned = [
  ...manifests,
  'package-lock.json',
  'libs/foundation/contracts/src/nodes/version.ts',
  'sdk/python/pyproject.toml',
  'infra/helm/das-node/Chart.yaml',
];
const changelog = '# Changelog\n\n## Unreleased\n\n### Added\n\n- New.\n\n## 0.0.1 - 2020-01-01\n\n- Old.\n';
/** The real programs need a built clone. */
const standIns = {
  'prepare.mjs': 'export const prepareBuild = () => {};',
  'release/pack.mjs':
    "import { rmSync } from 'node:fs'; rmSync('artifacts', { recursive: true, force: true }); console.log('packed');",
  'release/record.mjs': `import { mkdirSync, writeFileSync } from 'node:fs';
    mkdirSync(process.argv[2], { recursive: true });
    writeFileSync(process.argv[2] + '/migrations.json', '["first"]');
    writeFileSync(process.argv[2] + '/backup.tar.gz', Buffer.from([0x1f, 0x8b, 0xff]));`,
};

// Variables of Git and Nx could point to the real repository. Nx leaves files in its temporary folder.
const env = { PATH: process.env.PATH, HOME: folder, TMPDIR: join(folder, '.git'), NX_DAEMON: 'false' };
const start = (file, ...args) => spawnSync(file, args, { cwd: folder, env, encoding: 'utf8', timeout: 120_000 });
const release = (...args) => start(process.execPath, 'tools/release/main.mjs', ...args);
const read = (file) => readFileSync(join(folder, file), 'utf8');

function run(...command) {
  const { status, stdout, stderr } = start(...command);
  assert.equal(status, 0, stdout + stderr);
  return stdout.trim();
}

before(() => {
  for (const path of [...versioned, 'nx.json', '.oxfmtrc.json', 'tools/release']) {
    cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'CHANGELOG.md'), changelog);
  writeFileSync(join(folder, '.gitignore'), '.*\nartifacts\nnode_modules\n');
  writeFileSync(join(folder, '.gitconfig'), '[user]\nname = test\nemail = test@example.com\n');
  for (const [file, text] of Object.entries(standIns)) writeFileSync(join(folder, 'tools', file), text);
  run('git', 'init');
  run('git', 'add', '.');
  run('git', 'commit', '--message', 'start');
});
after(() => rmSync(folder, { recursive: true, force: true }));

test('a release moves the unreleased lines under its version, and keeps the older lines', () => {
  const released = addRelease(changelog, '0.1.0', '2020-02-02');
  const sections = ['Unreleased', '0.1.0', '0.0.1'].map((name) => readSection(released, name));
  assert.deepEqual(sections, ['', '### Added\n\n- New.', '- Old.']);
  for (const text of [changelog, released]) assert.equal(readNotes(text, '0.1.0'), sections[1]);
  assert.throws(() => addRelease(released, '0.2.0', '2020-03-03'), /no lines under "## Unreleased"/);
  assert.throws(() => addRelease(changelog, '0.0.1', '2020-03-03'), /already has the version 0\.0\.1/);
});

test('a release refuses to start without a version, or with changes that are not committed', (t) => {
  assert.match(release().stderr, /needs exactly one version/);
  writeFileSync(join(folder, 'draft'), '');
  t.after(() => rmSync(join(folder, 'draft')));
  assert.match(release('99.0.0').stderr, /changes that the tag would not contain/);
});

test('a dry run shows the new version, builds the packages, and changes nothing else', () => {
  assert.match(run(process.execPath, 'tools/release/main.mjs', '99.0.0', '--dry-run'), /## 99\.0\.0 - .*^packed$/ms);
  assert.equal(run('git', 'status', '--porcelain') + run('git', 'tag'), '');
});

test('the first release can have the current version and an earlier record, unless the migrations have changed', () => {
  const { version } = JSON.parse(read('package.json'));
  const record = `e2e/releases/${version}/migrations.json`;
  const commitRecord = (text) => {
    writeFileSync(join(folder, record), text);
    run('git', 'add', '.');
    run('git', 'commit', '--message', 'record');
  };
  const first = run('git', 'rev-parse', 'HEAD');
  mkdirSync(join(folder, record, '..'), { recursive: true });
  commitRecord('[]');
  const { status, stdout, stderr } = release(version);
  assert.match(`${status} ${stdout}${stderr}`, /^1 .*has other migrations/s);
  commitRecord('[ "first" ]');
  run(process.execPath, 'tools/release/main.mjs', version);
  assert.equal(run('git', 'describe', '--exact-match', '--dirty'), `v${version}`);
  assert.deepEqual([run('git', 'ls-files', 'e2e'), read(record)], [record, '[ "first" ]']);
  assert.equal(readSection(read('CHANGELOG.md'), version), '### Added\n\n- New.');
  run('git', 'reset', '--hard', first);
});

test('a release commits and tags the version in all files that contain it, and the record of the release', () => {
  const backup = Buffer.from([0x1f, 0x8b, 0xff]);
  run(process.execPath, 'tools/release/main.mjs', '99.0.0');
  assert.equal(run('git', 'describe', '--exact-match', '--dirty'), 'v99.0.0');
  assert.equal(run('git', 'ls-files', 'e2e'), 'e2e/releases/99.0.0/backup.tar.gz\ne2e/releases/99.0.0/migrations.json');
  assert.deepEqual(readFileSync(join(folder, 'e2e/releases/99.0.0/backup.tar.gz')), backup);
  for (const file of versioned) assert.match(read(file), /["']99\.0\.0["']/, file);
  assert.equal(read('package-lock.json').match(/"99\.0\.0"/g).length, manifests.length + 1);
  assert.equal(readSection(read('CHANGELOG.md'), '99.0.0'), '### Added\n\n- New.');
});

test('the Nest packages have one version', () => {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
  // The packages config, event-emitter and schedule have their own releases.
  const nest = Object.keys(packages).filter((path) =>
    /node_modules\/@nestjs\/(?!(config|event-emitter|schedule)$)[^/]+$/.test(path),
  );
  assert.equal(new Set(nest.map((path) => packages[path].version)).size, 1);
});

test('the sources use nothing that the bundle lacks', () => {
  const find = (pattern, ...folders) => {
    const paths = [...folders.map((path) => `${path}/*.ts`), ':!*.spec.ts', ':!*/testing/*', ':!apps/dashboard'];
    return spawnSync('git', ['grep', '-lP', pattern, '--', ...paths], { cwd: root, encoding: 'utf8' }).stdout;
  };
  assert.equal(
    find(String.raw`import\.meta|__dirname`, 'apps', 'libs', 'extensions'),
    'libs/foundation/kernel/src/installation.ts\n',
  );
  // Clients get only the routes of `api` (vite.config.mjs).
  assert.equal(
    find(String.raw`(?<!typeof )\bapi\.\w+\.(?!http\b)`, 'apps/cli', 'libs/clients/api-client', 'sdk/typescript'),
    '',
  );
});

test('a document in the package keeps only the labels of links to missing files', () => {
  const text = '[ADR 1](adr/1.md#why), [guide](guide.md#top), [top](#top)![picture](adr/1.png)';
  assert.equal(
    unlink(text, (path) => path.startsWith('adr/')),
    'ADR 1, [guide](guide.md#top), [top](#top)',
  );
});

test('actionlint accepts the workflows', needs('actionlint'), () => {
  const { status, stdout, stderr, error } = spawnSync('actionlint', [], { cwd: root, encoding: 'utf8' });
  assert.equal(status, 0, error ?? stdout + stderr);
});
