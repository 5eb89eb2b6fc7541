// Prepares a new clone: installs the npm packages, builds the project, and installs the programs of a cluster. Imports only modules of
// Node.js before the build, because no package is installed yet. Prints nothing if everything is up to date.
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  realpathSync,
  renameSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join, relative, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { readHead } from './read-head.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const nodeMin = 26;
const stampFile = join(root, 'node_modules', '.das-installed');
const buildStampFile = join(root, 'node_modules', '.das-built');
const checkedFile = join(root, 'dist', '.checked');
/** The time of a file can be this much earlier than its change (ms), because file systems round it down. */
const fileTimeErrorMs = 1_000;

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
  if (Number.parseInt(process.versions.node, 10) >= nodeMin) return;
  fail(`error: Node ${nodeMin} or newer is needed; this is Node ${process.versions.node} (${process.execPath})`);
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
  // npm omits this file from a Git dependency, which only its script `prepare` turns into a package.
  if (!existsSync(join(root, 'package-lock.json')))
    fail(
      `error: ${root} has the sources of DAS Node, but was not built at its installation`,
      'hint: install it again with npm and without --ignore-scripts, or run `npm run package` in a clone and install that file',
    );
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

const importBuilt = (path) => import(pathToFileURL(join(root, path)).href);

/** Installs the programs of a cluster in the same way as `./das up`. */
async function installPrograms() {
  const { prepareMachine } = await importBuilt('apps/cli/dist/commands/up/prepare-machine.js');
  const { createContext } = await importBuilt('apps/cli/dist/context.js');
  const { createProcessIo } = await importBuilt('apps/cli/dist/process-io.js');
  await prepareMachine(createContext({ ...createProcessIo(process.env), isClone: true }, {}), 'up').catch(
    ({ message, hint }) => fail(`error: ${message}`, ...(hint ? [`hint: ${hint}`] : [])),
  );
}

function* listSources(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* listSources(path);
    else if (!entry.name.includes('.spec.')) yield path;
  }
}

/** Returns the files and folders that affect the build, and the folders that it writes. The paths are relative to the clone. */
function listBuildPaths() {
  const { references } = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8'));
  const projects = [...references.map(({ path }) => path), 'apps/dashboard'];
  const files = [
    'tsconfig.json',
    'tsconfig.base.json',
    'package-lock.json',
    'tools/package/vite.config.mjs',
    'tools/package/load-bundle.cjs',
    'apps/dashboard/index.html',
    'apps/dashboard/vite.config.mjs',
    ...projects.map((path) => `${path}/tsconfig.json`),
  ];
  const outputs = ['dist', ...projects.map((path) => `${path}/dist`)];
  return { files, folders: projects.map((path) => `${path}/src`), outputs };
}

/**
 * Returns a digest of the names, sizes and modification times of all files that affect the build. If the digest is unchanged, no build is
 * necessary.
 */
function buildFingerprint() {
  const { files, folders, outputs } = listBuildPaths();
  const lines = [...files, ...folders.flatMap((path) => [...listSources(join(root, path))])].map((file) => {
    const { size, mtimeMs } = statSync(resolve(root, file));
    return `${relative(root, resolve(root, file))} ${size} ${mtimeMs}`;
  });
  return sha256([...lines, ...outputs.map((path) => `${path} ${existsSync(join(root, path))}`)].join('\n'));
}

/** Returns the reply of `git rev-parse`. It is empty without git, and if the sources are not a clone themselves. */
function askGit(...args) {
  if (!existsSync(join(root, '.git'))) return '';
  const { status, stdout } = spawnSync('git', ['rev-parse', ...args], { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '';
}

/** Returns the commit for the version of the build, or an empty text. */
export const readCommit = () => (askGit('HEAD') || readHead(root)).slice(0, 8);

/** The commit has a file of its own, so that a new commit needs no build. */
function updateCommit() {
  const file = join(root, 'dist', 'commit');
  const commit = readCommit();
  if (commit !== '' && commit !== readText(file)) writeStamp(file, commit);
}

/** Returns the file that git changes with each commit and checkout, if the launcher can watch it. */
const listGitLog = () =>
  [askGit('--git-path', 'logs/HEAD')].filter((path) => /^\S+$/.test(path) && existsSync(resolve(root, path)));

/** Lets the launcher `das` skip this program until one of the paths changes after the time `began`. */
function markChecked(began) {
  const paths = [...Object.values(listBuildPaths()).flat(), relative(root, stampFile), ...listGitLog()];
  const draft = `${checkedFile}.${process.pid}`;
  try {
    writeFileSync(draft, `${paths.join(' ')}\n`);
    utimesSync(draft, began, began);
    renameSync(draft, checkedFile);
  } catch {
    // For example in the clone of another user. The launcher then starts this program every time.
  }
}

async function build() {
  if (readText(buildStampFile) === buildFingerprint()) return;
  checkWritable();
  if (!(await runStep('building the services and the web page', 'npm', ['run', 'build', '--silent'])))
    fail('error: the build failed');
  writeStamp(buildStampFile, buildFingerprint());
}

/** Calls `work` as soon as no other process works in the folder. The lock is an abstract socket, so a crash releases it too. */
export async function runAlone(folder, work) {
  for (let tries = 0; ; tries += 1, await pause(200)) {
    const lock = createServer().listen(`\0das-prepare-${sha256(folder)}`);
    const failure = await once(lock, 'listening').then(
      () => undefined,
      ({ code }) => code,
    );
    if (failure !== 'EADDRINUSE') return work().finally(() => lock.close());
    if (tries === 25) console.error(`waiting for another command that prepares ${folder} …`);
  }
}

/** Installs the npm packages and builds the project, or exits with an error message. */
export async function prepareBuild() {
  checkNode();
  await runAlone(root, async () => {
    const began = new Date(Date.now() - fileTimeErrorMs);
    await installPackages();
    await build();
    updateCommit();
    markChecked(began);
  });
}

/** Prepares the clone for a cluster on this machine, or exits with an error message. */
export async function prepare() {
  await prepareBuild();
  await installPrograms();
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url))
  await (process.argv[2] === '--build' ? prepareBuild() : prepare());
