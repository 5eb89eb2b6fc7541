import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterClient } from '@das/client';
import { CliClient } from './cli-client.js';

/** Returns the home whose supervisor runs the cluster of the client. Only such a cluster can have hosts. */
export function findSupervisedHome(client: ClusterClient): string | undefined {
  const home = client instanceof CliClient ? client.endpoint.home : undefined;
  return home?.startedBy === 'up' && home.isSupervised === true ? home.path : undefined;
}

/** Returns whether a command has ever named a host in this home. It does not load the library, so other jobs pay nothing. */
export const hasHosts = (home: string | undefined): boolean =>
  home !== undefined && existsSync(join(home, 'ssh', 'hosts.json'));
