// Steps for tests in which the machines of a site are switched off, and return.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Member, NodeCredential } from '@das/contracts';
import { getJoinHome } from '@das/cluster-home';
import { type Site, root } from '../faults/network/site.js';
import { until } from '../support/harness.js';
import type { Command } from '../support/two-machines.js';

/** Settings of `das up` for {@link Site.boot}. A busy machine can start a node within the short lifetime. */
export const lifetimes = {
  short: ['DAS_CREDENTIAL_LIFETIME_MS=30000'],
  usual: ['DAS_CREDENTIAL_LIFETIME_MS=2592000000'],
};

/** Returns the words that run `das` on a host. Each host has its own login. `input` is one line. */
export const typeDas = (site: Site, host: string, args: readonly string[], input = ''): string[] => [
  ...['sh', '-c', 'echo "$0" | exec "$@"', input],
  ...['env', `HOME=${site.getHome(host)}-user`, process.execPath, site.getProgram(host), ...args],
];

/** Starts `das up` or `das join`, and resolves when it is ready. */
export async function bootUntilReady(site: Site, ...start: Parameters<Site['boot']>): Promise<Command> {
  const command = site.boot(...start);
  await command.printed(/ready; press/);
  return command;
}

/** Runs `das up` or `das join`, which must fail. Returns its output. */
export async function bootUntilRefused(site: Site, ...start: Parameters<Site['boot']>): Promise<string> {
  const { ended, out, printed } = site.boot(...start);
  await printed(/error: |ready; press/);
  if (/ready; press/.test(out()) || (await ended) === 0) throw new Error(`the start was not refused: ${out()}`);
  return out();
}

const getCredentialFile = (site: Site, host: string): string =>
  join(getJoinHome(site.getHome(host)), 'credentials', `${host}.json`);

/** Reads the credential of a host that has joined under its own name. */
export const readCredential = (site: Site, host: string): NodeCredential =>
  JSON.parse(readFileSync(getCredentialFile(site, host), 'utf8')) as NodeCredential;

/** Waits until the credentials of the hosts have expired. The hosts or their cluster must be off. */
export const waitForExpiry = (site: Site, hosts: readonly string[]): Promise<unknown> =>
  until('the credentials have expired', async () =>
    hosts.every((host) => readCredential(site, host).expiresAt < Date.now()),
  );

/** Makes a stopped host believe that its credential has expired a year ago. A renewal needs its keys and its JWT, so they stay. */
export function ageCredential(site: Site, host: string): void {
  const expiresAt = Date.now() - 365 * 86_400_000;
  const aged = { ...readCredential(site, host), issuedAt: expiresAt - 1, expiresAt };
  writeFileSync(getCredentialFile(site, host), JSON.stringify(aged));
}

/** Waits until gossip on the first machine sees the node of a host at its current address, and the node runs a command. */
export async function waitUntilBack(site: Site, host: string): Promise<void> {
  const isThere = ({ node, state, address }: Member): boolean =>
    node === host && state === 'alive' && address.startsWith(`${site.network.address(host)}:`);
  const ask = (...args: string[]) => site.run(root, typeDas(site, root, args)).catch(() => undefined);
  const isBack = async (): Promise<boolean> => {
    const listed = /^[[{].*/m.exec((await ask('nodes', '--wide', '--json')) ?? '')?.[0];
    const { members = [] } = JSON.parse(listed ?? '{}') as { members?: Member[] };
    return members.some(isThere) && (await ask('exec', '--sandbox', '--node', host, '--', 'true')) !== undefined;
  };
  await until(`${host} works at ${site.network.address(host)}`, isBack, 180_000);
}
