// npm's script `prepare`. To install a Git dependency, npm clones it into its cache, runs this script, and packs what the clone then
// contains. So this script replaces that temporary clone by the package. In any other folder, it does nothing.
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../..');

function replaceByPackage() {
  // These options of the user's installation must not reach the installation of the build tools.
  const isForUser = (name) => /^npm_config_(?:global|location|omit|production)$/i.test(name);
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !isForUser(name)));
  const run = (program, ...args) => execFileSync(program, args, { cwd: root, env, stdio: ['ignore', 2, 2] });
  using folder = mkdtempDisposableSync(join(tmpdir(), 'das-dependency-'));
  // The build may run `npm ci`, which would start this script again.
  run('npm', 'pkg', 'delete', 'scripts.prepare');
  run(process.execPath, 'tools/package/pack.mjs', folder.path);
  for (const name of readdirSync(root)) rmSync(join(root, name), { recursive: true });
  run(
    'tar',
    '--extract',
    '--strip-components=1',
    '--no-same-owner',
    '--file',
    join(folder.path, readdirSync(folder.path)[0]),
  );
}

if (/\/_cacache\/tmp\/git-clone\w+$/.test(root)) replaceByPackage();
