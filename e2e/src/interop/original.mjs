// Finds HashiCorp's memberlist and Serf, which are installed as Debian packages, and builds a test program that uses memberlist.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, readdir, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from '@das/platform/basics';

const run = promisify(execFile);
const buildMsMax = 300_000;
const goPath = '/usr/share/gocode';
const library = join(goPath, 'src/github.com/hashicorp/memberlist');

/**
 * Returns the command line of a gossip member with HashiCorp's memberlist. The program is built once for each version of its source, and
 * kept in node_modules.
 * @throws Error if the program cannot be compiled. After an error, no files are left.
 */
export async function originalPeer(repository) {
  const source = join(repository, 'e2e/interop-go');
  const go = findProgram('go');
  if (go === undefined) throw new Error('Go is not installed');
  const { stdout: version } = await run(go, ['version'], { env: goEnv(tmpdir()) });
  const digest = await digestOf(source, version);
  const folder = join(repository, 'node_modules/.cache/das-interop');
  const built = join(folder, `peer-${digest}`);
  if (!existsSync(built)) await build(go, source, folder, built);
  return [built];
}

async function digestOf(source, version) {
  const { mtimeMs } = await stat(library);
  const hash = createHash('sha256').update(`${version} ${mtimeMs}`);
  for (const name of (await readdir(source)).sort()) hash.update(await readFile(join(source, name)));
  return hash.digest('hex').slice(0, 16);
}

/** Builds the program in a temporary folder and then moves it. So another process never starts an incomplete program. */
async function build(go, source, folder, built) {
  await mkdir(folder, { recursive: true });
  const scratch = await mkdtemp(join(folder, 'build-'));
  try {
    const incomplete = join(scratch, 'peer');
    await run(go, ['build', '-o', incomplete, '.'], { cwd: source, env: goEnv(scratch), timeout: buildMsMax });
    const outdated = (await readdir(folder)).filter((name) => name.startsWith('peer-'));
    await Promise.all(outdated.map((name) => rm(join(folder, name), { force: true })));
    await rename(incomplete, built);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/**
 * Returns the environment for Go. Go writes only to `scratch` and downloads nothing. It does not use cgo, because that needs a C compiler.
 */
function goEnv(scratch) {
  return {
    PATH: process.env.PATH,
    HOME: scratch,
    TMPDIR: scratch,
    GOCACHE: join(scratch, 'cache'),
    GOPATH: goPath,
    GO111MODULE: 'off',
    GOPROXY: 'off',
    GOTOOLCHAIN: 'local',
    CGO_ENABLED: '0',
  };
}
