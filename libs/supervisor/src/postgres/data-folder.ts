import { existsSync } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { flushFolder, flushTree } from '@das/durable';

/** Returns the folders of the server in `dir`. `converting` is the `dir` of a second server, which receives the data during a conversion. */
export const listDataFolders = (dir: string) => ({
  data: join(dir, 'data'),
  old: join(dir, 'data.old'),
  converting: join(dir, 'converting'),
  converted: join(dir, 'converting', 'data'),
});

/** Returns the major version that created the data of the server in `dir`, or undefined if it has no data. */
export async function readDataVersion(dir: string): Promise<number | undefined> {
  const { data, converted } = listDataFolders(dir);
  const text = await readFile(join(isSwitching(dir) ? converted : data, 'PG_VERSION'), 'utf8').catch(() => undefined);
  return text === undefined ? undefined : Number(text);
}

/** Returns true if the server in `dir` has data. */
export const hasPostgresData = (dir: string): boolean => existsSync(listDataFolders(dir).data) || isSwitching(dir);

/** Two renames replace the data. Between them, only the complete converted data has a valid name. */
function isSwitching(dir: string): boolean {
  const { data, converted } = listDataFolders(dir);
  return !existsSync(data) && existsSync(converted);
}

/** Replaces the data by the converted data, and keeps it as `old`. Both servers must be stopped. @throws file system errors. */
export async function switchToConverted(dir: string): Promise<void> {
  const { data, old, converting } = listDataFolders(dir);
  await flushTree(converting);
  // The converted data has other passwords. Without this file, the next start sets both passwords, in whichever data it finds.
  await rm(join(dir, 'node-password'), { force: true });
  await rm(old, { recursive: true, force: true });
  await flushFolder(dir);
  await rename(data, old);
  await settleConversion(dir);
}

/** Completes a conversion that has moved the old data away, and discards any other. @throws file system errors. */
export async function settleConversion(dir: string): Promise<void> {
  const { data, converting, converted } = listDataFolders(dir);
  if (isSwitching(dir)) {
    await rename(converted, data);
    await flushFolder(dir);
  }
  // The server of a killed conversion may still write while it stops.
  await rm(converting, { recursive: true, force: true, maxRetries: 5 });
}
