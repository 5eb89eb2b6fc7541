// Builds all packages of a release into `artifacts/`, with their checksums and the notes from the changelog.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildWheel } from '../package/wheel.mjs';
import { prepareBuild } from '../prepare.mjs';
import { readNotes } from './changelog.mjs';

const root = join(import.meta.dirname, '..', '..');
const output = join(root, 'artifacts');
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** The programs in tools/package that each write one npm package. */
const packers = ['pack.mjs', 'pack-client.mjs', 'pack-memberlist.mjs'];

const runNode = (...words) =>
  execFileSync(process.execPath, words, { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });

/** The workflow publishes each `.tgz` to npm, so these archives have another ending. */
async function archive(name, folder) {
  const { create } = await import('tar');
  const file = join(output, `das-node-${name}-${version}.tar.gz`);
  const cwd = join(root, folder);
  await create({ file, cwd, prefix: 'das-node', gzip: true, portable: true }, readdirSync(cwd));
}

const hash = (file) =>
  createHash('sha256')
    .update(readFileSync(join(output, file)))
    .digest('hex');

await prepareBuild();
rmSync(output, { recursive: true, force: true });
mkdirSync(output);
for (const packer of packers) runNode(`tools/package/${packer}`, output);
await buildWheel(output);
await archive('chart', 'infra/helm/das-node');
runNode('docs/.vitepress/run.mjs');
await archive('site', 'docs/.vitepress/dist');
const sums = readdirSync(output).map((file) => `${hash(file)}  ${file}\n`);
writeFileSync(join(output, 'SHA256SUMS'), sums.join(''));
writeFileSync(join(output, 'NOTES.md'), `${readNotes(readFileSync(join(root, 'CHANGELOG.md'), 'utf8'), version)}\n`);
for (const file of readdirSync(output)) console.log(`artifacts/${file}`);
