import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterFile } from './run.js';

/** Creates an empty temporary folder. It is removed after the last test of the current file. */
export function createTestFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'das-test-'));
  afterFile(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

type Sync = { readonly file: string | undefined; readonly bytes: number } | { readonly folder: string[] };

/**
 * Runs `act`, and lists its calls of `FileHandle.sync` for a folder and its files. Each entry shows what would survive a crash of the
 * machine after the call: the bytes of a file, or the names in the folder.
 */
export async function listSyncs(folder: string, act: () => Promise<unknown>): Promise<Sync[]> {
  const syncs: Sync[] = [];
  // Node.js does not export the class.
  const sample = await open(tmpdir());
  await sample.close();
  const spy = jest.spyOn(Object.getPrototypeOf(sample) as FileHandle, 'sync');
  spy.mockImplementation(async function (this: FileHandle) {
    const { ino, size } = await this.stat();
    const names = readdirSync(folder).sort();
    if (statSync(folder).ino === ino) syncs.push({ folder: names });
    else syncs.push({ file: names.find((name) => statSync(join(folder, name)).ino === ino), bytes: size });
  });
  try {
    await act();
  } finally {
    spy.mockRestore();
  }
  return syncs;
}
