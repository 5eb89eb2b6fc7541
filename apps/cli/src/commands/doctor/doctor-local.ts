import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Env } from '@das/platform/basics';
import { type ClusterState, getStateFile, hasStaleLock, isHomeLocked } from '@das/supervisor';
import type { Finding } from './finding.js';

const openFilesMin = 4_096;

const warn = (what: string, says: string): Finding => ({ level: 'warning', what, says });

/** Checks the text of /proc/self/limits. Node.js raises the limit of open files to the hard limit. */
export function checkOpenFiles(limits: string): Finding[] {
  const most = Number(/^Max open files +\S+ +(\d+)/m.exec(limits)?.[1] ?? Infinity);
  const says = `a process can open only ${most} files; raise nofile to ${openFilesMin} in /etc/security/limits.conf`;
  return most < openFilesMin ? [warn('limits', says)] : [];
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
  const [lock, data] = [join(home, 'lock'), join(home, 'postgres', 'data')];
  if (!existsSync(getStateFile(home)) && existsSync(lock) && isHomeLocked(home))
    texts.push(`a supervisor runs without ${getStateFile(home)}; stop it with \`fuser -k -TERM ${lock}\``);
  if (await hasStaleLock(data))
    texts.push(`${join(data, 'postmaster.pid')} names no running Postgres; the next \`das up\` removes it`);
  const spools = state?.state === 'ready' ? await readdir(join(home, 'spool')).catch(() => []) : [];
  for (const name of spools.filter((folder) => !state?.nodes.some((node) => node.name === folder)))
    texts.push(
      `${join(home, 'spool', name)} has output of a former node; start that node again, or delete the folder; its items then run again`,
    );
  return texts.map((says) => warn('leftovers', says));
}
