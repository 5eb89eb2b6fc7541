import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

/**
 * Writes an npm package into `destination` or into the clone, and prints its path. `fill` puts the files into an empty folder, and returns
 * the content of package.json.
 */
export async function packFolder(destination, fill) {
  const output = resolve(destination ?? join(import.meta.dirname, '../..'));
  const folder = mkdtempSync(join(tmpdir(), 'das-package-'));
  try {
    const manifest = await fill(folder);
    writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    mkdirSync(output, { recursive: true });
    const args = ['pack', '--silent', '--pack-destination', output];
    console.log(join(output, execFileSync('npm', args, { cwd: folder, encoding: 'utf8' }).trim()));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
