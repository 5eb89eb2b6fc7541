import type { ClusterClient } from '@das/api-client';
import { withTimeout } from '@das/kernel';
import { type HostView, HostClient, parseTargets, readHostRecords, splitLogins } from '@das/ssh';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { describeHost } from '../../core/status/host-lines.js';
import { ExitError, exitCodes } from '../../errors.js';
import { trustLines } from '../../output/cluster/access-lines.js';
import { describeCaller } from './ask-person.js';
import { isSettled, requireSupervisedHome } from './job-hosts.js';

/** `das status` must also end if the supervisor is frozen (ms). */
const listMs = 2_000;

/** `das node add HOST…`: connects the hosts, and saves them for all jobs. Exits with 1 if one of them is not ready. */
export async function addHosts(context: Context, _: string, all: readonly string[]): Promise<void> {
  const { clock, note } = context;
  const entries = all.flatMap(splitLogins);
  const { targets } = parseTargets(entries, 'HOST');
  if (targets.length === 0 || entries.some((entry) => /^(\d+\/)?:$/.test(entry)))
    throw new UsageError('das node add needs other machines', {
      hint: '`das up --slots N` sets the slots of this one',
    });
  const home = requireSupervisedHome(await context.createClient());
  const { caller, ask } = describeCaller(context);
  const onHosts = (hosts: readonly HostView[], before: readonly HostView[] = []): void => {
    for (const [at, host] of hosts.entries()) if (host.step && host.step !== before[at]?.step) note(describeHost(host));
  };
  const request = { kind: 'connect', caller, targets, names: [], saves: true } as const;
  const link = await HostClient.open(home, request, { ask, onHosts }, clock);
  const isDone = (host: HostView): boolean => isSettled(host) || host.state === 'lost';
  const hosts = await link
    .waitFor((one) => (one.hosts?.every(isDone) ? one.hosts : undefined))
    .finally(() => link.close());
  if (hosts.some(({ isSaved }) => isSaved)) for (const line of trustLines) note(line);
  await context.print({ hosts }, hosts.map(describeHost).join('\n'));
  if (hosts.some(({ state }) => state !== 'ready')) throw new ExitError(exitCodes.failed);
}

/** Revokes the node of a host, and deletes its files there. Returns false if `given` is neither the name nor the login of a host. */
export async function removeHost(context: Context, client: ClusterClient, given: string): Promise<boolean> {
  const { clock } = context;
  const home = requireSupervisedHome(client);
  const { hosts } = await readHostRecords(home);
  const login = given.replace(/^\d+\//, '');
  const name = (hosts.find((host) => host.login === login) ?? hosts.find((host) => host.name === given))?.name;
  if (name === undefined) return false;
  const { caller, ask } = describeCaller(context);
  const link = await HostClient.open(home, { kind: 'remove', caller, name }, { ask }, clock);
  const { warnings, hasFiles } = await link.waitFor((one) => one.removal).finally(() => link.close());
  for (const warning of warnings) context.warn(warning);
  await context.print({ name, warnings, hasFiles }, `removed ${name}${hasFiles ? '' : ', and its files on the host'}`);
  if (hasFiles) throw new ExitError(exitCodes.failed);
  return true;
}

/** Returns the hosts of the running cluster of a home, or none if its supervisor does not reply. */
export async function listHosts({ clock }: Context, home: string): Promise<readonly HostView[]> {
  const link = await HostClient.open(home, { kind: 'list' }, {}, clock, listMs).catch(() => undefined);
  const listing = link?.waitFor(({ hosts }) => hosts).catch(() => []);
  return listing ? withTimeout(clock, listMs, listing, () => []).finally(() => link!.close()) : [];
}
