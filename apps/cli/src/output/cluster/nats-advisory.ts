import type { Finding } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { readNatsInfo } from '@das/embedded-servers';
import { isLoopback } from './command-lines.js';

/** Compares two versions, such as 2.9.10 and 2.14.2. */
const isBefore = (version: string, other: string): boolean => version.localeCompare(other, 'en', { numeric: true }) < 0;

/**
 * Checks a version of nats-server for the advisory 2026-23, which concerns servers with accounts. Its fixed versions also contain the fix
 * for 2026-15, with which a client can cause messages on subjects that it may not use.
 */
export function checkNatsVersion(version: string): Finding[] {
  if (!isBefore(version, isBefore(version, '2.13') ? '2.12.10' : '2.14.2')) return [];
  const message = `a stranger can crash nats-server ${version} if it has accounts (https://advisories.nats.io/CVE/secnote-2026-23.txt); install 2.14.2 or newer`;
  return [{ level: 'warning', what: 'advisory', message }];
}

/**
 * Checks the NATS servers that other machines can reach. `urls` are separated by commas. With `isOpen`, they also reach a server whose URL
 * has a loopback address, because it listens on all addresses or behind a relay.
 */
export async function checkNatsServers(urls: string, clock: Clock, isOpen = false): Promise<Finding[]> {
  const servers = urls.split(',').flatMap((url) => (/^(nats|tls):/.test(url) && URL.canParse(url) ? new URL(url) : []));
  const replies = servers
    .filter(({ hostname }) => isOpen || !isLoopback(hostname))
    .map(({ hostname, port }) => readNatsInfo(hostname.replace(/^\[|\]$/g, ''), Number(port || 4222), clock));
  const versions = (await Promise.all(replies)).flatMap(
    (info) => /^\d+\.\d+\.\d+/.exec(String(info?.version))?.[0] ?? [],
  );
  return [...new Set(versions)].flatMap(checkNatsVersion);
}
