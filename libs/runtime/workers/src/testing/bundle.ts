import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';

/** Creates a folder with the given files. Every user can read it. */
export async function createBundle(files: Readonly<Record<string, string>>): Promise<string> {
  const folder = createTestFolder();
  await chmod(folder, 0o755);
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  return folder;
}
