// `node tools/test/install.mjs NEED…` installs the programs that tests need, as far as it may. It never asks for a password.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { installWithApt } from './install-with-apt.mjs';
import { findMissing, table } from './needs.mjs';

/** Maximum duration of one command (ms). Without it, a slow mirror could block the run. */
const commandMsMax = 600_000;

const listPackages = (names) => names.flatMap((name) => table[name].apt ?? []);

/** Returns the commands, each as a list of words, that install what Debian does not have. */
function listOtherCommands(names) {
  const wanted = names.flatMap((name) => table[name].conda ?? []);
  const environments = [...new Set(wanted.map(({ prefix }) => prefix))].map((prefix) => [
    'micromamba',
    // `create` would delete the programs of an earlier run.
    existsSync(`${prefix}/conda-meta`) ? 'install' : 'create',
    ...['--yes', '--channel', 'conda-forge', '--prefix', prefix],
    ...wanted.filter((conda) => conda.prefix === prefix).flatMap(({ packages }) => packages),
  ]);
  return [...environments, ...names.map((name) => table[name].command).filter(Boolean)];
}

/** Returns the shell commands with which a user installs these needs. */
export function formatInstallCommands(names) {
  const packages = listPackages(names);
  const apt = packages.length > 0 ? [['sudo apt-get install -y --no-install-recommends', ...packages]] : [];
  return [...apt, ...listOtherCommands(names)].map((words) => words.join(' '));
}

function install(names) {
  const packages = listPackages(names);
  if (packages.length > 0) installWithApt(packages);
  for (const [file, ...args] of listOtherCommands(names)) {
    console.error(`installing: ${file} ${args.join(' ')} …`);
    const { status, error, stdout, stderr } = spawnSync(file, args, { encoding: 'utf8', timeout: commandMsMax });
    if (error?.message.includes('ENOENT'))
      console.error(`${file} is missing, so the tests that need these programs are skipped`);
    else if (status !== 0) console.error(error?.message ?? stdout + stderr);
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) install(findMissing(process.argv.slice(2)));
