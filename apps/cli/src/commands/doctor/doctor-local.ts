import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Finding } from '@das/contracts';
import { type ClusterState, getStateFile, isHomeLocked } from '@das/cluster-home';
import { formatBytes, formatShellWords } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import type { Env } from '@das/platform/basics';
import { hasStaleLock } from '@das/embedded-servers';
import { checkDiskSpace, diskNeededBytes, freeDiskBytes } from '@das/supervisor';
import { findExisting } from '../../output/destination/output-folder.js';

const openFilesMin = 4_096;

const warn = (what: string, message: string): Finding => ({ level: 'warning', what, message });

/** Checks the text of /proc/self/limits. Node.js raises the limit of open files to the hard limit. */
export function checkOpenFiles(limits: string): Finding[] {
  const most = Number(/^Max open files +\S+ +(\d+)/m.exec(limits)?.[1] ?? Infinity);
  const message = `a process can open only ${most} files; raise nofile to ${openFilesMin} in /etc/security/limits.conf`;
  return most < openFilesMin ? [warn('limits', message)] : [];
}

/** Warns if programs such as curl would send the token of a local cluster to a proxy. */
export function checkProxy(env: Env): Finding[] {
  const name = ['http_proxy', 'HTTP_PROXY', 'all_proxy', 'ALL_PROXY'].find((variable) => env[variable]);
  if (name === undefined || /127\.0\.0\.|(^|,)\*(,|$)/.test(env['no_proxy'] ?? env['NO_PROXY'] ?? '')) return [];
  return [
    warn('proxy', `with ${name}, other programs send requests for the nodes to a proxy; add 127.0.0.1 to no_proxy`),
  ];
}

/** Finds the remains of earlier clusters in a home. */
export async function findLeftovers(home: string, state: ClusterState | undefined): Promise<Finding[]> {
  const texts: string[] = [];
  const lock = join(home, 'lock');
  const data = join(home, 'postgres', 'data');
  if (!existsSync(getStateFile(home)) && existsSync(lock) && isHomeLocked(home))
    texts.push(`a supervisor runs without ${getStateFile(home)}; stop it with \`fuser -k -TERM ${lock}\``);
  if (await hasStaleLock(data))
    texts.push(`${join(data, 'postmaster.pid')} names no running Postgres; the next \`das up\` removes it`);
  const spools = state?.state === 'ready' ? await readdir(join(home, 'spool')).catch(() => []) : [];
  for (const name of spools.filter((folder) => !state?.nodes.some((node) => node.name === folder)))
    texts.push(
      `${join(home, 'spool', name)} has output of a former node; start that node again, or delete the folder; its items then run again`,
    );
  return texts.map((message) => warn('leftovers', message));
}

/** Checks the disk space for the home folder of a cluster. The folder does not have to exist yet. */
export async function checkDisk(home: string): Promise<Finding[]> {
  const folder = findExisting(home);
  const free = await freeDiskBytes(folder);
  if (free === undefined) return [];
  const full = await checkDiskSpace(folder);
  if (full !== undefined) return [{ level: 'fault', what: 'disk', message: full }];
  const message = `${formatBytes(free)} free for ${home}`;
  if (free >= diskNeededBytes) return [{ level: 'ok', what: 'disk', message }];
  return [{ level: 'warning', what: 'disk', message: `${message}; a cluster needs ${formatBytes(diskNeededBytes)}` }];
}

const clientFolder = locateFile('sdk/python');

/** Returns the line that installs the Python client of this version. The npm package has its wheel, and a clone has its sources. */
export async function describePythonClient(folder = clientFolder): Promise<Finding[]> {
  const names = await readdir(folder).catch((): string[] => []);
  const wheel = names.find((name) => name.endsWith('.whl'));
  // The container image has neither.
  if (wheel === undefined && !names.includes('pyproject.toml')) return [];
  // Debian and others refuse pip outside a virtual environment (PEP 668). The package has no dependencies that could conflict.
  const outside = 'outside a virtual environment, add --user --break-system-packages';
  const message = `to use the cluster from Python, run this (${outside}): python3 -m pip install ${formatShellWords([join(folder, wheel ?? '')])}`;
  return [{ level: 'ok', what: 'client', message }];
}
