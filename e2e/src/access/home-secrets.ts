import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the content of a file, or an empty text. */
export function tryRead(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

/** Returns the content of the files in a folder, or of `file` in each of its folders. */
export const readFolder = (path: string, file = ''): string =>
  (existsSync(path) ? readdirSync(path) : []).map((name) => tryRead(join(path, name, file))).join('\n');

/** Returns the token, the passwords, the gossip keys, and a piece of each private key of the home. */
export function listSecrets(home: string): string[] {
  const keys = tryRead(join(home, 'authority.json')) + readFolder(join(home, 'credentials'));
  const privateKeys = /(?<="S[OAU])[A-Z2-7]{56}|(?<=PRIVATE KEY-----\\n.{48}).{16}|(?<=variablesKey": ?")[^"]+/g;
  return [
    ...['token', 'postgres/password', 'postgres/node-password'].map((name) => tryRead(join(home, name)).trim()),
    ...(readFolder(join(home, 'gossip')).match(/[\w+/]{43}=/g) ?? []),
    ...(keys.match(privateKeys) ?? []),
  ];
}
