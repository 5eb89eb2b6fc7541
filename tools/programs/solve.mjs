// Asks the repositories for the newest version of a package, and for the archives that it needs.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { repositories } from '../../libs/launcher/binary-installer/dist/core/pins.js';
import { programEnv } from '../test/needs.mjs';
import { readCached } from '../test/download-cache.mjs';

const run = (file, args, more) => execFileSync(file, args, { maxBuffer: 2 ** 28, stdio: 'pipe', ...more });
const hash = (algorithm, content) => createHash(algorithm).update(content).digest('hex');

/** Returns a package of conda-forge with its dependencies, in builds for glibc 2.28. conda-forge never deletes a file. */
export function solveConda(spec, platform, work) {
  const args = ['create', '--dry-run', '--json', '--yes', '--prefix', join(work, 'none'), '--platform', platform];
  const reply = run('micromamba', [...args, '--override-channels', '--channel', 'conda-forge', spec], {
    env: { ...process.env, CONDA_OVERRIDE_GLIBC: '2.28' },
  });
  const packages = JSON.parse(reply.toString()).actions.LINK.sort((one, other) => (one.fn < other.fn ? -1 : 1));
  return {
    version: packages.find(({ name }) => name === /^[\w-]+/.exec(spec)[0]).version,
    archives: packages.map(({ subdir, fn, sha256, size }) => ({
      urls: [`${repositories.DAS_CONDA_MIRROR}/${subdir}/${fn}`],
      sha256,
      bytes: size,
    })),
  };
}

// Debian 13 has only a nats-server that a stranger can crash. The package of the next release needs no newer libraries (glibc 2.34).
const suite = `${repositories.DAS_DEBIAN_MIRROR}/dists/forky`;
const fetchBytes = async (url) => Buffer.from(await (await fetch(url)).arrayBuffer());

/** Returns the list of packages, after checking Debian's signature. */
async function readDebianIndex(architecture) {
  const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
  const release = run('gpgv', ['--keyring', keyring, '--output', '-'], {
    input: await fetchBytes(`${suite}/InRelease`),
  });
  const index = await fetchBytes(`${suite}/main/binary-${architecture}/Packages.xz`);
  if (!release.includes(hash('sha256', index))) throw new Error('the list of packages has no signed checksum');
  return run('xz', ['--decompress'], { input: index }).toString();
}

/** Returns a package of Debian. Its pool drops old versions, so the second address leads to the permanent archive. */
export async function solveDebian(name, architecture) {
  const entry = (await readDebianIndex(architecture))
    .split('\n\n')
    .find((text) => text.startsWith(`Package: ${name}\n`));
  const read = (field) => new RegExp(`^${field}: (.*)`, 'm').exec(entry)[1];
  const urls = [`${repositories.DAS_DEBIAN_MIRROR}/${read('Filename')}`];
  const archive = { urls, sha256: read('SHA256'), bytes: Number(read('Size')) };
  urls.push(
    `https://snapshot.debian.org/file/${hash('sha1', await readCached(archive, programEnv.DAS_TEST_DOWNLOADS))}`,
  );
  return { version: /^[\d.]+/.exec(read('Version'))[0], archives: [archive] };
}
