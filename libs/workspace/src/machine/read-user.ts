import { userInfo } from 'node:os';
import process from 'node:process';
import type { User } from '../core/copies/accounts.js';

/** Describes the user of this process. In a container, the user can lack an account. */
export function readUser(): User {
  const ids = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  try {
    const { username, homedir, shell } = userInfo();
    return { ...ids, name: username, home: homedir, shell: shell ?? '' };
  } catch {
    return { ...ids, name: `${ids.uid}`, home: '/', shell: '' };
  }
}
