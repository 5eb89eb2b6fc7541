import { userInfo } from 'node:os';
import process from 'node:process';
import { tryOr } from '@das/kernel';
import type { User } from '../core/copies/accounts.js';

/** Describes the user of this process. In a container, the user can lack an account. */
export function readUser(): User {
  const ids = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
  const { username, homedir, shell } = tryOr(() => userInfo(), { username: `${ids.uid}`, homedir: '/', shell: '' });
  return { ...ids, name: username, home: homedir, shell: shell ?? '' };
}
