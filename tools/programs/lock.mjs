// `node tools/programs/lock.mjs [NAME…]` pins the newest builds of all or some recipes.mjs in libs/launcher/binary-installer/lock.json.
// It needs the build, micromamba, readelf, gpgv, xz and Debian's keyring.
// An architecture lacks the programs that the repositories do not offer for it.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { getFileName, placeEntry } from '../../libs/launcher/binary-installer/dist/core/pins.js';
import { unpack } from '../../libs/launcher/binary-installer/dist/unpack.js';
import { programEnv, root } from '../test/needs.mjs';
import { readCached } from '../test/download-cache.mjs';
import { recipes } from './recipes.mjs';
import { solveConda, solveDebian } from './solve.mjs';

const architectures = {
  x64: { conda: 'linux-64', debian: 'amd64' },
  arm64: { conda: 'linux-aarch64', debian: 'arm64' },
};
const work = mkdtempSync(join(tmpdir(), 'das-lock-'));
const unpacked = new Set();

/** Returns the files of the packages, by path. Each has its archive, and its place in the temporary folder. */
async function listFiles(archives, move) {
  const files = new Map();
  for (const archive of archives) {
    const folder = join(work, archive.sha256);
    if (!unpacked.has(folder)) {
      mkdirSync(folder);
      const content = await readCached(archive, programEnv.DAS_TEST_DOWNLOADS);
      await unpack(getFileName(archive), content, { move, keep: ['bin', 'lib', 'libexec', 'share'] }, folder).catch(
        (error) => {
          // Some packages only name dependencies, and their tar file is empty.
          if (!error.message.includes('Unrecognized archive format')) throw error;
        },
      );
      unpacked.add(folder);
    }
    for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
      if (!lstatSync(join(folder, path)).isDirectory()) files.set(path, { archive, file: join(folder, path) });
  }
  return files;
}

/** Returns the paths that a link or a binary refers to. */
function listReferences(path, file) {
  if (lstatSync(file).isSymbolicLink()) return [join(dirname(path), readlinkSync(file))];
  if (readFileSync(file).toString('latin1', 0, 4) !== '\u007FELF') return [];
  const dynamic = execFileSync('readelf', ['--dynamic', file], { encoding: 'utf8', stdio: 'pipe' });
  return [...dynamic.matchAll(/\(NEEDED\).*\[(.+)\]/g)].map(([, name]) => `lib/${name}`);
}

async function createPin(name, arch, { conda, debian, omit, ...recipe }) {
  const { version, archives } = debian
    ? await solveDebian(debian, architectures[arch].debian)
    : solveConda(conda, architectures[arch].conda, work);
  const files = await listFiles(archives, recipe.move);
  const drop = [...new Set([...files.keys()].flatMap((path) => omit?.exec(path)?.[0] ?? []))].sort();
  const own = [...files.keys()].filter((path) => placeEntry(path, { keep: recipe.keep, drop }));
  const needed = new Set(own);
  for (const path of needed)
    for (const other of listReferences(path, files.get(path).file)) if (files.has(other)) needed.add(other);
  const used = new Set([...needed].map((path) => files.get(path).archive));
  const keep = [...recipe.keep, ...[...needed].slice(own.length).sort()];
  const pin = { ...recipe, keep, drop, archives: archives.filter((archive) => used.has(archive)) };
  const content = JSON.stringify({ ...pin, archives: pin.archives.map(({ sha256 }) => sha256) });
  const digest = createHash('sha256').update(content).digest('hex').slice(0, 8);
  return { id: `${name.replace(/-\d+$/, '')}-${version}-${arch}-${digest}`, ...pin };
}

const file = join(root, 'libs/launcher/binary-installer/lock.json');
const names = process.argv.slice(2);
const lock = names.length === 0 ? {} : JSON.parse(readFileSync(file, 'utf8'));
try {
  for (const arch of Object.keys(architectures))
    for (const name of names.length === 0 ? Object.keys(recipes) : names)
      await createPin(name, arch, recipes[name]).then(
        (pin) => console.log(((lock[arch] ??= {})[name] = pin).id),
        (error) => {
          if (arch === 'x64') throw error;
          console.log(`no ${name} for ${arch}: ${error.message.split('\n')[0]}`);
        },
      );
} finally {
  rmSync(work, { recursive: true });
}
writeFileSync(file, JSON.stringify(lock, undefined, 2));
execFileSync('npx', ['oxfmt', file], { cwd: root });
