import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';

/**
 * Returns the file and the arguments of a command that runs as root.
 * @returns {[string, string[]]}
 */
function toRootCommand(file, ...args) {
  return process.getuid?.() === 0 ? [file, args] : ['sudo', ['-n', file, ...args]];
}

/** Maximum duration of one `apt-get` command (ms). Without it, a slow mirror could block the preparation. */
const aptMsMax = 1_800_000;

const runAsRoot = (script) =>
  spawnSync(...toRootCommand('sh', '-c', `exec 2>&1; ${script}`), {
    stdio: ['ignore', 'pipe', 'ignore'],
    encoding: 'utf8',
    timeout: aptMsMax,
  });

/**
 * Returns files, as pairs of path and text, that keep the packages from starting a server, now and at the next boot. Such a server would be
 * unused, because each cluster starts its own. See systemd.preset(5).
 */
function listSettings(names) {
  const units = names.filter((name) => name !== 'postgresql').map((name) => `disable ${name}.service`);
  const preset = ['/run/systemd/system-preset/00-das-node.preset', units.join('\n')];
  const postgres = ['/etc/postgresql-common/createcluster.d/das-node.conf', 'create_main_cluster = false'];
  return names.includes('postgresql') ? [preset, postgres] : [preset];
}

/**
 * Installs Debian packages, as root or with sudo. Does nothing if a password would be necessary. Shows the output of `apt-get` only after
 * a failure. Returns true if it succeeded.
 * @param {readonly string[]} names
 */
export function installWithApt(names) {
  if (runAsRoot('command -v apt-get').status !== 0) return false;
  console.error(`installing ${names.join(' ')} (apt-get) …`);
  const install = `DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ${names.join(' ')}`;
  const settings = listSettings(names);
  for (const [path, text] of settings) runAsRoot(`mkdir -p ${dirname(path)} && echo '${text}' > ${path}`);
  const { status, stdout } = runAsRoot(`${install} || { apt-get update -qq && ${install}; }`);
  for (const [path] of settings) runAsRoot(`rm -f ${path}`);
  if (status !== 0) console.error(stdout.trimEnd());
  return status === 0;
}
