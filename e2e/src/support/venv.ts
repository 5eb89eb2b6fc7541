import { execFile } from 'node:child_process';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Creates a virtual environment that contains the package `colours`. */
export async function createVenv(folder: string): Promise<string> {
  await promisify(execFile)('/usr/bin/python3', ['-m', 'venv', '--without-pip', folder]);
  const [version = ''] = await readdir(join(folder, 'lib'));
  const site = join(folder, 'lib', version, 'site-packages');
  await writeFile(join(site, 'colours.py'), `NAME = 'green'\n`, { mode: 0o644 });
  return folder;
}
