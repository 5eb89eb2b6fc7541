// Prepares a new clone. Installs the packages, the NATS server, Postgres and Python, and builds the project. Uses only modules of Node.js,
// because no package is installed yet. Prints nothing if everything is up to date.
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const nodeMin = [20, 19];
const pythonMin = [3, 9];
const systemFolders = ['/usr/local/bin', '/usr/local/sbin', '/usr/bin', '/usr/sbin'];
const stampFile = join(root, 'node_modules', '.das-installed');
const buildStampFile = join(root, 'node_modules', '.das-built');

/** Prints an error message and exits. */
function fail(...lines) {
  for (const line of lines) console.error(line);
  process.exit(1);
}

/** Without this check, the compiler would end with a stack trace. */
function checkWritable() {
  try {
    accessSync(root, constants.W_OK);
  } catch {
    fail(
      `error: the clone ${root} must be built, but you cannot write to it`,
      `hint: its owner can build it with: node ${join(root, 'tools/prepare.mjs')}`,
    );
  }
}

function checkNode() {
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major > nodeMin[0] || (major === nodeMin[0] && minor >= nodeMin[1])) return;
  fail(
    `error: Node ${nodeMin.join('.')} or newer is needed; this is Node ${process.versions.node} (${process.execPath})`,
  );
}

const sha256 = (text) => createHash('sha256').update(text).digest('hex');
const readText = (file) => (existsSync(file) ? readFileSync(file, 'utf8') : '');

/**
 * Writes a stamp file. It shows that a step is up to date. Ignores errors, for example in the clone of another user. The step then runs
 * again next time.
 */
function writeStamp(file, text) {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  } catch (thrown) {
    if (thrown.code !== 'EACCES' && thrown.code !== 'EROFS' && thrown.code !== 'EPERM') throw thrown;
  }
}

/**
 * Returns true if every package in the lock file is installed in the right version. Reads the installed versions from npm's own record in
 * node_modules.
 */
function matchesLock(lockText) {
  const recordText = readText(join(root, 'node_modules', '.package-lock.json'));
  if (recordText === '') return false;
  const record = JSON.parse(recordText).packages;
  return Object.entries(JSON.parse(lockText).packages).every(([path, { version, optional, link }]) => {
    if (!path.startsWith('node_modules/') || optional) return true;
    return link ? record[path]?.link === true : record[path]?.version === version;
  });
}

/** Interval between progress messages of a long step (ms). */
const progressEveryMs = 10_000;

/** Runs a step that can take minutes. Prints its name, its progress and its duration. Resolves with true if it succeeded. */
export async function runStep(what, file, args, everyMs = progressEveryMs) {
  const began = Date.now();
  const formatElapsed = () => `${Math.round((Date.now() - began) / 1000)} s`;
  console.error(`${what} …`);
  const timer = setInterval(() => console.error(`  still ${what} (${formatElapsed()})`), everyMs);
  try {
    const child = spawn(file, args, { cwd: root, stdio: ['ignore', 2, 2] });
    const isDone = await new Promise((resolve) => {
      child.once('error', (error) => (console.error(`error: ${error.message}`), resolve(false)));
      child.once('exit', (code) => resolve(code === 0));
    });
    if (isDone) console.error(`  done in ${formatElapsed()}`);
    return isDone;
  } finally {
    clearInterval(timer);
  }
}

async function installPackages() {
  const lockText = readFileSync(join(root, 'package-lock.json'), 'utf8');
  const stamp = sha256(lockText);
  if (readText(stampFile) === stamp) return;
  checkWritable();
  if (!matchesLock(lockText)) {
    console.error('The first start in a clone installs packages and builds the project. This can take a few minutes.');
    if (!(await runStep('installing packages (npm ci)', 'npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error'])))
      fail('error: npm ci failed', 'hint: check that the npm registry is reachable, then run the command again');
  }
  writeStamp(stampFile, stamp);
}

/**
 * Returns the path of a program. Searches PATH and the system folders, because the PATH of an ordinary user often lacks the sbin folders.
 */
export function findProgram(name) {
  for (const folder of [...(process.env.PATH ?? '').split(delimiter), ...systemFolders]) {
    const file = join(folder, name);
    try {
      accessSync(file, constants.X_OK);
      if (statSync(file).isFile()) return file;
    } catch {
      continue;
    }
  }
  return undefined;
}

/**
 * Returns the file and the arguments of a command that runs as root.
 * @returns {[string, string[]]}
 */
function toRootCommand(file, ...args) {
  return process.getuid?.() === 0 ? [file, args] : ['sudo', ['-n', file, ...args]];
}

/** Returns true if Debian packages can be installed without a password. */
const canInstall = () =>
  findProgram('apt-get') !== undefined && spawnSync(...toRootCommand('true'), { stdio: 'ignore' }).status === 0;

/** Maximum duration of one `apt-get` command (ms). Without it, a slow mirror could block the preparation. */
const aptMsMax = 300_000;

/**
 * Installs Debian packages, as root or with sudo. Does nothing if a password would be necessary. Returns true if it succeeded.
 */
export function installWithApt(...names) {
  if (!canInstall()) return false;
  const run = (...args) => {
    const command = toRootCommand('env', 'DEBIAN_FRONTEND=noninteractive', 'apt-get', ...args);
    return spawnSync(...command, { stdio: ['ignore', 2, 2], timeout: aptMsMax }).status === 0;
  };
  console.error(`installing ${names.join(' ')} (apt-get) …`);
  const install = () => run('install', '-y', '-qq', '--no-install-recommends', ...names);
  return install() || (run('update', '-qq') && install());
}

function ensureNats() {
  if (findProgram('nats-server')) return;
  if (installWithApt('nats-server') && findProgram('nats-server')) return;
  fail(
    'error: nats-server is not installed, and the automatic installation failed',
    'hint: choose one of these:',
    '  1. Debian, Ubuntu:  sudo apt-get install nats-server',
    '  2. download a release from https://github.com/nats-io/nats-server (one file) and put it on your PATH',
    '  3. use an existing server: DAS_NATS_URL=nats://host:4222 (token in DAS_NATS_TOKEN)',
  );
}

/** Returns true if `das up` will find Postgres: in DAS_PG_BIN, in the folder of Debian's packages, or on the PATH. */
function isPostgresInstalled() {
  const debian = '/usr/lib/postgresql';
  const versions = existsSync(debian) ? readdirSync(debian) : [];
  return (
    Boolean(process.env.DAS_PG_BIN) ||
    versions.some((version) => existsSync(join(debian, version, 'bin', 'initdb'))) ||
    findProgram('initdb') !== undefined
  );
}

function ensurePostgres() {
  if (isPostgresInstalled()) return;
  if (installPostgres() && isPostgresInstalled()) return;
  fail(
    'error: Postgres is not installed, and the automatic installation failed',
    'hint: choose one of these:',
    '  1. Debian, Ubuntu:      sudo apt-get install postgresql',
    '  2. without root rights: micromamba create -p ~/postgres -c conda-forge postgresql',
    '                          export DAS_PG_BIN=~/postgres/bin',
    '  3. use an existing server: DAS_DATABASE_URL=postgres://user:password@host/database',
  );
}

/**
 * Installs Debian's package of Postgres. During the installation, a setting prevents the package from starting a server. That server would
 * not be used, because each cluster has its own.
 */
function installPostgres() {
  const folder = '/etc/postgresql-common/createcluster.d';
  const setting = `${folder}/das-node.conf`;
  const runAsRoot = (script) =>
    spawnSync(...toRootCommand('sh', '-c', script), { stdio: ['ignore', 2, 2] }).status === 0;
  if (!canInstall()) return false;
  if (!runAsRoot(`mkdir -p ${folder} && echo 'create_main_cluster = false' > ${setting}`)) return false;
  try {
    return installWithApt('postgresql');
  } finally {
    runAsRoot(`rm -f ${setting}`);
  }
}

const isSupportedPython = (file) =>
  file !== undefined &&
  spawnSync(file, ['-c', `import sys; sys.exit(sys.version_info < (${pythonMin.join(', ')}))`], { stdio: 'ignore' })
    .status === 0;

function ensurePython() {
  const python = process.env.DAS_PYTHON;
  if (isSupportedPython(python ?? findProgram('python3'))) return;
  if (!python && installWithApt('python3') && isSupportedPython(findProgram('python3'))) return;
  fail(
    `error: Python ${pythonMin.join('.')} or newer is needed to run scripts${python ? `; DAS_PYTHON is ${python}` : ''}`,
    'hint: sudo apt-get install python3, or set DAS_PYTHON to an interpreter',
  );
}

/**
 * Installs programs that only some tests need. These tests check that gossip works with the programs of HashiCorp. Without the programs,
 * the tests are skipped and print a message.
 */
function installInterop() {
  const library = '/usr/share/gocode/src/github.com/hashicorp/memberlist';
  const isInstalled = ['serf', 'go', 'nft'].every((name) => findProgram(name) !== undefined) && existsSync(library);
  if (!isInstalled) installWithApt('serf', 'golang-go', 'golang-github-hashicorp-memberlist-dev', 'nftables');
}

function* listSources(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* listSources(path);
    else if (!entry.name.includes('.spec.')) yield path;
  }
}

/**
 * Returns a digest of the names, sizes and modification times of all files that affect the build. If the digest is unchanged, no build is
 * necessary.
 */
function buildFingerprint() {
  const { references } = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8'));
  const projects = [...references.map(({ path }) => path), 'apps/dashboard'];
  const files = [
    'tsconfig.json',
    'tsconfig.base.json',
    'package-lock.json',
    'vite.config.mjs',
    'apps/dashboard/index.html',
    'apps/dashboard/vite.config.mjs',
    ...projects.flatMap((path) => [`${path}/tsconfig.json`, ...listSources(join(root, path, 'src'))]),
  ];
  const lines = files.map((file) => {
    const { size, mtimeMs } = statSync(resolve(root, file));
    return `${file} ${size} ${mtimeMs}`;
  });
  const outputs = ['', ...projects].map((path) => `${path} ${existsSync(join(root, path, 'dist'))}`);
  return sha256([...lines, ...outputs].join('\n'));
}

async function build() {
  if (readText(buildStampFile) === buildFingerprint()) return;
  checkWritable();
  if (!(await runStep('building the services and the web page', 'npm', ['run', 'build', '--silent'])))
    fail('error: the build failed');
  writeStamp(buildStampFile, buildFingerprint());
}

/**
 * Prepares the clone, or exits with an error message. `nats`, `postgres` and `python` are necessary for a cluster on this machine, and `interop` only for some tests.
 * @param {{ nats?: boolean, postgres?: boolean, python?: boolean, interop?: boolean }} [options]
 */
export async function prepare({ nats = true, postgres = true, python = true, interop = false } = {}) {
  checkNode();
  await installPackages();
  if (nats) ensureNats();
  if (postgres) ensurePostgres();
  if (python) ensurePython();
  if (interop) installInterop();
  await build();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await prepare();
