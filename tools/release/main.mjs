// `npm run release -- VERSION [--dry-run]`: records the schema, sets the version, commits, tags and builds the packages.
// It pushes and publishes nothing. A dry run only shows the changes, and builds the packages with the current version.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { recordFolder } from './record-folder.mjs';

const root = join(import.meta.dirname, '..', '..');
const args = process.argv.slice(2);
// npm takes `--dry-run` for itself if the `--` is missing. The release must not become real then.
const isDryRun = args.includes('--dry-run') || process.env.npm_config_dry_run === 'true';
const [specifier, ...others] = args.filter((arg) => arg !== '--dry-run');

const readGit = (...words) => spawnSync('git', words, { cwd: root, encoding: 'utf8' }).stdout.trim();
const runNode = (...words) =>
  spawnSync(process.execPath, words, { cwd: root, stdio: 'inherit', env: { ...process.env, NX_DAEMON: 'false' } })
    .status === 0;

function fail(message, hint) {
  console.error(`error: ${message}\nhint: ${hint}`);
  process.exit(1);
}

if (specifier === undefined || specifier.startsWith('-') || others.length > 0) {
  fail('a release needs exactly one version', 'npm run release -- 1.2.3|major|minor|patch [--dry-run]');
}
if (!isDryRun) {
  if (readGit('status', '--porcelain') !== '') {
    fail('the clone has changes that the tag would not contain', 'commit or remove the files that `git status` lists');
  }
  const { prepareBuild } = await import('../prepare.mjs');
  await prepareBuild();
  if (!runNode('tools/release/record.mjs', recordFolder)) {
    fail('the migrations and the backup of this release were not recorded', 'check that `./das up` works here');
  }
}
const nx = join(root, 'node_modules', '.bin', 'nx');
if (!runNode(nx, 'release', specifier, '--skip-publish', ...(isDryRun ? ['--dry-run'] : []))) process.exit(1);
const tag = isDryRun ? undefined : readGit('describe', '--exact-match');
if (!runNode('tools/release/pack.mjs')) {
  const message = isDryRun ? 'the packages were not built' : `${tag} is tagged, but its packages were not built`;
  fail(message, 'try again with: node tools/release/pack.mjs');
}
if (isDryRun) console.log('The dry run has changed only artifacts/. Its packages have the version of package.json.');
else console.log(`To publish ${tag}, run: git push --atomic origin HEAD ${tag}`);
