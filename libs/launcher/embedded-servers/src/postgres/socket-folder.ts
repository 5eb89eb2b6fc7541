import { mkdir, mkdtemp, readlink, rm, rmdir, symlink, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The port in the name of the socket file. It is not a TCP port. */
export const socketPort = 5432;
export const socketName = `.s.PGSQL.${socketPort}`;
/** Maximum length of the path of a Unix socket (bytes). It is 103 on macOS and 107 on Linux, so the lower value is used. */
const socketPathBytesMax = 103;

const linkIn = (dir: string): string => join(dir, 'socket');

/**
 * Creates an empty folder (0700) for the Unix socket of a Postgres server, and returns its path. `dir`: the folder with the files of the
 * server.
 * The new folder is `<dir>/socket`. If that path is too long for a socket, a temporary folder is used, and `<dir>/socket` is a link to it.
 * @throws Error of the file system.
 */
export async function openSocketFolder(dir: string, temporary = tmpdir()): Promise<string> {
  await removeSocketFolder(dir);
  const folder = linkIn(dir);
  if (Buffer.byteLength(join(folder, socketName)) <= socketPathBytesMax) {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    return folder;
  }
  const short = await mkdtemp(join(temporary, 'das-pg-'));
  await symlink(short, folder);
  return short;
}

/** Removes the socket folder of a stopped server. If the server was killed, also removes the files that it left there. */
export async function removeSocketFolder(dir: string): Promise<void> {
  const folder = (await readlink(linkIn(dir)).catch(() => undefined)) ?? linkIn(dir);
  // Removes only the two files that Postgres creates. Other users may be able to write to the parent folder, and replace this folder by
  // another one, whose content must not be deleted.
  for (const name of [socketName, `${socketName}.lock`]) await unlink(join(folder, name)).catch(() => undefined);
  await rmdir(folder).catch(() => undefined);
  await rm(linkIn(dir), { force: true, recursive: true });
}
