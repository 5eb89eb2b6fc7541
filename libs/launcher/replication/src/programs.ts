import { getErrorMessage, startLimitMs } from '@das/kernel';
import { type Env, StartError, findProgram, getUserFolder, listProgramFolders } from '@das/platform/basics';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { locateFile } from '@das/kernel/installation';
import { createServerEnvironment } from '@das/embedded-servers';

/** The oldest versions that survive the loss of a machine. */
const required = {
  patroni: { oldest: '4.0.7', flag: '--version', danger: 'an old Patroni has lost data after a partition' },
  etcd: { oldest: '3.4.23', flag: '--version', danger: 'no older version was tested' },
  etcdctl: { oldest: '3.4.23', flag: 'version', danger: 'no older version was tested' },
  'nats-server': { oldest: '2.10.27', flag: '--version', danger: 'an old one keeps its route to a lost machine' },
} as const;

/** The absolute paths of the programs of a server machine. */
export type ServerPrograms = Readonly<Record<keyof typeof required, string>>;

const script = locateFile('tools/unpack-servers.sh');
const guide = locateFile('docs/guides/cluster/replication.md');

/** The default folders of the script, for root and for other users. */
const sharedFolder = '/opt/das-servers/bin';
const getOwnFolder = (env: Env): string =>
  process.getuid?.() === 0 ? sharedFolder : join(getUserFolder(env), '.local/share/das-servers/bin');

/**
 * Returns the programs that a server machine needs besides Postgres. If DAS_SERVER_BIN is set, only that folder is searched. Otherwise,
 * the folders of `tools/unpack-servers.sh` come before the PATH, which may hold the old packages of Debian 12.
 * @throws StartError that names every missing or old program. Its hint is the command that installs newer ones.
 */
export async function findServerPrograms(env: Env): Promise<ServerPrograms> {
  const bin = env['DAS_SERVER_BIN'];
  const folders = bin ? [bin] : [getOwnFolder(env), sharedFolder, ...(env['PATH'] ?? '').split(':').filter(Boolean)];
  const names = Object.keys(required) as (keyof ServerPrograms)[];
  const found = names.map(
    (name) => [name, findProgram(name, '', bin ? folders : [...folders, ...listProgramFolders(env)])] as const,
  );
  const problems = await Promise.all(
    found.map(async ([name, file]) =>
      file ? describeVersionProblem(name, file) : `${name} is ${bin ? `missing in ${bin}` : 'not installed'}`,
    ),
  );
  const text = problems.filter(Boolean).join('; ');
  if (text === '') return Object.fromEntries(found) as ServerPrograms;
  const command = `sh '${script}'${bin ? ` && export DAS_SERVER_BIN='${getOwnFolder(env)}'` : ''}`;
  throw new StartError(`this machine cannot be one of three servers: ${text}`, {
    hint: `${command}  # for Debian 12 and 13; for every Linux, see ${guide}`,
  });
}

async function describeVersionProblem(name: keyof ServerPrograms, file: string): Promise<string | undefined> {
  const { oldest, flag, danger } = required[name];
  try {
    const { stdout } = await promisify(execFile)(file, [flag], {
      env: createServerEnvironment(),
      timeout: startLimitMs,
    });
    const version = /\d{1,4}\.\d{1,4}\.\d{1,4}/.exec(stdout)?.[0];
    if (version === undefined) return `${file} does not print its version`;
    const isOld = version.localeCompare(oldest, 'en', { numeric: true }) < 0;
    return isOld ? `${file} has version ${version}, but ${oldest} or newer is needed (${danger})` : undefined;
  } catch (error) {
    return `${file} does not run (${getErrorMessage(error).trim().split('\n').at(-1)})`;
  }
}
