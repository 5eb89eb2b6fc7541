import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { promisify } from 'node:util';
import { succeeds, startLimitMs } from '@das/kernel';
import { StartError } from '@das/platform/basics';

const run = promisify(execFile);

/** The user that runs the programs of Postgres, and the command that starts them. */
export interface PostgresAccount {
  /** Owner of the data folder. Undefined if this is the current user. */
  readonly owner: { readonly uid: number; readonly gid: number } | undefined;
  /** Returns the options with which `spawn` starts a program as this user. `file` can be `setpriv`, which then starts the program. */
  createCommand(program: string, args: readonly string[]): { file: string; args: string[]; uid?: number; gid?: number };
}

/** Users that can run Postgres if the supervisor runs as root, in order of preference. Postgres does not run as root. */
const accountNames = ['postgres', 'nobody'];

/**
 * Returns the user that runs Postgres. This is usually the current user. Postgres refuses to run as root. So if the current user is root,
 * Postgres runs as `postgres`, or as `nobody` if there is no user `postgres`.
 * If that user cannot access the programs or the data, for example below /root, Postgres gets the capability to access them
 * (CAP_DAC_OVERRIDE).
 * @throws Error with the reason if Postgres cannot run in any of these ways. After an error, nothing has changed.
 */
export async function findPostgresAccount(program: string, ...folders: string[]): Promise<PostgresAccount> {
  if (process.getuid?.() !== 0) return { owner: undefined, createCommand: (file, args) => ({ file, args: [...args] }) };
  const owner = await findUnprivilegedUser();
  await checkMapping(owner.uid);
  const plain: PostgresAccount = {
    owner,
    createCommand: (file, args) => ({ file, args: [...args], uid: owner.uid, gid: owner.gid }),
  };
  if (await canRun(plain, program, folders)) return plain;
  const withCapability: PostgresAccount = {
    owner,
    createCommand: (file, args) => ({
      file: 'setpriv',
      args: [...createSetprivArgs(owner.uid, owner.gid), file, ...args],
    }),
  };
  if (await canRun(withCapability, program, folders)) return withCapability;
  throw new Error(
    `Postgres cannot run as uid ${owner.uid}: it cannot reach ${program} or ${folders.join(' or ')}. ` +
      'Move the clone to a folder that other users can read (not below /root), or install util-linux (setpriv).',
  );
}

/** In a user namespace, as after `unshare -r`, root is often the only user. user_namespaces(7) has the format of the table. */
async function checkMapping(uid: number): Promise<void> {
  const table = await readFile('/proc/self/uid_map', 'utf8').catch(() => undefined);
  if (table === undefined || isMapped(uid, table)) return;
  throw new StartError('Postgres refuses to run as root, and this user namespace has no other user', {
    hint: 'start the cluster outside of the namespace with `das up`, or keep your own user ID, as with `unshare --map-current-user`',
  });
}

/** Returns whether a user exists in a namespace with this text of `uid_map`. */
function isMapped(uid: number, table: string): boolean {
  const ranges = table.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  return ranges.some(([first = 0, , count = 0]) => first <= uid && uid < first + count);
}

/**
 * Checks that the current user has a name, because `initdb` requires one. In containers, a user often has only an ID.
 * @throws StartError if the user has no name.
 */
export function checkUserName(lookUpUser: () => unknown = userInfo): void {
  try {
    lookUpUser();
  } catch {
    throw new StartError(`Postgres needs a user with a name, but the user ID ${process.getuid?.()} has none`, {
      hint: 'add this ID to /etc/passwd, or run das as another user; `das join` needs no name',
    });
  }
}

/**
 * Returns the arguments of `setpriv`, which starts a program as another user with the capability CAP_DAC_OVERRIDE. The program `initdb`
 * checks its files with access(2), which ignores the capability by default. The option `no_setuid_fixup` prevents that.
 */
function createSetprivArgs(uid: number, gid: number): string[] {
  const capability = '+dac_override';
  const identity = [`--reuid=${uid}`, `--regid=${gid}`, '--clear-groups'];
  return [
    ...identity,
    `--inh-caps=${capability}`,
    `--ambient-caps=${capability}`,
    '--securebits=+no_setuid_fixup',
    '--',
  ];
}

async function canRun(account: PostgresAccount, program: string, folders: readonly string[]): Promise<boolean> {
  const script = '"$1" --version && shift && for folder; do test -x "$folder" || exit; done';
  const { file, args, uid, gid } = account.createCommand('/bin/sh', ['-c', script, 'sh', program, ...folders]);
  const as = uid === undefined ? {} : { uid, gid: gid ?? uid };
  return succeeds(run(file, args, { ...as, cwd: '/', timeout: startLimitMs }));
}

async function findUnprivilegedUser(): Promise<{ uid: number; gid: number }> {
  const users = (await readFile('/etc/passwd', 'utf8')).split('\n').map((line) => line.split(':'));
  for (const name of accountNames) {
    const user = users.find((fields) => fields[0] === name);
    if (user) return { uid: Number(user[2]), gid: Number(user[3]) };
  }
  throw new Error(
    `Postgres does not run as root, and none of the users ${accountNames.join(', ')} exists. Create one.`,
  );
}
