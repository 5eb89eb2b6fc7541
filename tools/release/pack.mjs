// Builds all packages of a release into `artifacts/`, with their checksums and the notes from the changelog.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildWheel } from '../package/wheel.mjs';
import { prepareBuild } from '../prepare.mjs';
import { readSection } from './changelog.mjs';

const root = join(import.meta.dirname, '..', '..');
const output = join(root, 'artifacts');
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** The npm packages of a release. Each npm command writes its file to the root of the clone. */
const packages = [
  { file: `das-node-${version}.tgz`, npm: ['run', 'package'] },
  { file: `das-node-client-${version}.tgz`, npm: ['run', 'package:client'] },
  { file: `das-memberlist-${version}.tgz`, npm: ['pack', '--workspace', 'libs/memberlist'] },
];

await prepareBuild();
rmSync(output, { recursive: true, force: true });
mkdirSync(output);
for (const { file, npm } of packages) {
  execFileSync('npm', [...npm, '--loglevel=warn'], { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
  renameSync(join(root, file), join(output, file));
}
const files = [...packages.map(({ file }) => file), await buildWheel(output)];
const hash = (file) =>
  createHash('sha256')
    .update(readFileSync(join(output, file)))
    .digest('hex');
writeFileSync(join(output, 'SHA256SUMS'), files.map((file) => `${hash(file)}  ${file}\n`).join(''));
writeFileSync(join(output, 'NOTES.md'), `${readSection(readFileSync(join(root, 'CHANGELOG.md'), 'utf8'), version)}\n`);
for (const file of readdirSync(output)) console.log(`artifacts/${file}`);
