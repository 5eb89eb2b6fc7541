import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SmallJobs } from './load.js';
import { type Servers, serversForTests, testMs } from './servers.js';

/** Other machines then cannot reach the database of this machine, but Patroni keeps its lease. */
export const blockDatabase =
  'add table ip block; add chain ip block in { type filter hook input priority 0; }; add rule ip block in iifname das0 tcp dport 5432 drop';

export function runStatement(servers: Servers, machine: string, text: string): Promise<string> {
  const url = readFileSync(join(servers.site.getHome(machine), 'servers/database-url'), 'utf8').trim();
  return servers.site.run(machine, ['psql', '-XAtc', text, url]);
}

/** Runs `act` while small jobs arrive. Checks all of them on `machine` when the cluster is complete again. */
export async function expectNoLoss(
  servers: Servers,
  machine: string,
  act: (small: SmallJobs) => Promise<void>,
): Promise<void> {
  using small = new SmallJobs(servers);
  await small.waitForNext();
  await act(small);
  await servers.waitUntilComplete();
  await small.waitForNext();
  await small.expectAll(machine);
}

/** Returns a function like `it`. Its tests share a cluster, and begin when it is complete. */
export function createCheck(): (title: string, test: (servers: Servers, primary: string) => Promise<void>) => void {
  const withServers = serversForTests();
  return (title, test) =>
    it(title, () => withServers(async (servers) => test(servers, await servers.waitUntilComplete())), testMs);
}
