import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { chmod, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing } from '@das/kernel';
import { createId, replaceFile } from '@das/platform/basics';
import { nodeRole } from '@das/embedded-servers';

/** Returns the text of a file, or undefined if it does not exist. Throws other errors, so that an unreadable secret is never replaced. */
export const readIfPresent = (file: string): Promise<string | undefined> => readFile(file, 'utf8').catch(ignoreMissing);

/** Writes the lines to a file (0600), unless it already has them. */
export async function updateFile(file: string, lines: readonly string[]): Promise<void> {
  const text = `${lines.join('\n')}\n`;
  if ((await readIfPresent(file)) !== text) await replaceFile(file, text);
}

/** Returns the name of the node or server on a host. */
export const toName = (host: string): string => host.split('.')[0]!;

const scramIterations = 4096;

/** Writes the passwords of Postgres and `init.sql`, which creates the roles and the database. Returns the URL for the nodes. */
export async function writeDatabaseFiles(folder: string, hosts: readonly string[]): Promise<string> {
  await mkdir(folder, { recursive: true, mode: 0o755 });
  await ensurePassword(folder, 'postgres');
  const password = await ensurePassword(folder, nodeRole);
  const standby = await ensurePassword(folder, 'das_standby');
  const script = join(folder, 'init.sql');
  await updateFile(script, [
    '-- No standby exists yet, so the commits must not wait for one.',
    'set synchronous_commit = local;',
    `create role ${nodeRole} login password '${toVerifier(password)}';`,
    `create role das_standby login replication password '${toVerifier(standby)}';`,
    `create database das owner ${nodeRole};`,
  ]);
  // Postgres reads the script with a user ID of its own.
  await chmod(script, 0o644);
  return `postgres://${nodeRole}:${password}@${hosts.map((host) => `${host}:5432`).join(',')}/das`;
}

/** Returns the password of a role from the folder, and creates it if it is missing. */
export async function ensurePassword(folder: string, role: string): Promise<string> {
  const file = join(folder, `${role}.password`);
  const password = (await readIfPresent(file))?.trim() || `${createId()}${createId()}`;
  await updateFile(file, [password]);
  return password;
}

/** Returns the form in which Postgres stores a password (RFC 5803). A random password needs no random salt, and the result stays the same. */
function toVerifier(password: string): string {
  const salt = Buffer.from('das setup');
  const salted = pbkdf2Sync(password, salt, scramIterations, 32, 'sha256');
  const deriveKey = (purpose: string): Buffer => createHmac('sha256', salted).update(purpose).digest();
  const storedKey = createHash('sha256').update(deriveKey('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${scramIterations}:${salt.toString('base64')}$${storedKey}:${deriveKey('Server Key').toString('base64')}`;
}
