import { type Homes, findSupervisor, getTokenFile, readHomeCa, readHomeRecord, resolveToken } from '@das/cluster-home';
import { computePin } from '@das/platform/basics';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { formatHomeCommand } from '../../output/cluster/command-lines.js';
import { type ConfirmOptions, confirmLoss } from '../confirm-loss.js';

/** Asks before DAS_TOKEN replaces the token of a home. The variable may be meant for another cluster. @throws UsageError. */
export async function confirmOtherToken(context: Context<ConfirmOptions>, home: string): Promise<void> {
  const given = context.io.env['DAS_TOKEN'];
  const stored = resolveToken(home, {});
  if (!given || stored === undefined || given === stored) return;
  await confirmLoss(
    context,
    `DAS_TOKEN would overwrite the admin token in ${getTokenFile(home)}, which stored jobs need to decrypt their --env; unset it to keep that token`,
  );
}

/** Asks before the first `das up` in a home that has joined a cluster. Its user probably wants to start that node. @throws UsageError. */
export async function confirmSecondCluster(context: Context<ConfirmOptions>, homes: Homes): Promise<void> {
  if (resolveToken(homes.up, {}) !== undefined) return;
  // `--reset` also replaces a record that is refused.
  const { joined, refusal } = (await readHomeRecord(homes.join).catch(() => undefined)) ?? {};
  if (joined === undefined || refusal !== undefined) return;
  const join = formatHomeCommand(context, homes.up, 'join', '--detach');
  await confirmLoss(
    context,
    `this machine is the node ${joined.name} of the cluster at ${joined.url}, and \`${join}\` starts that node; \`das up\` would start a second, empty cluster`,
  );
}

/** @throws UsageError if the cluster of the invitation runs in this home. The joined node would hide it from all commands. */
export async function checkNotOwnCluster(homes: Homes, pin: string): Promise<void> {
  const ca = await readHomeCa(homes.up);
  // A home that machines share has the cluster of another machine.
  if (ca === undefined || computePin(ca) !== pin || !(await findSupervisor(homes.up).catch(() => undefined))) return;
  throw new UsageError('this machine already runs that cluster', {
    hint: 'run the command on the machine that should join; a further node on this one needs another --home',
  });
}

/**
 * Asks before an invitation replaces the credential of another cluster. A new CA at the old address needs no question: that cluster has
 * replaced its secrets, so the credential is worthless.
 * @throws UsageError if the user does not confirm.
 */
export async function confirmOtherCluster(
  context: Context<ConfirmOptions>,
  home: string,
  { url, pin }: Readonly<Record<'url' | 'pin', string>>,
): Promise<void> {
  const { joined } = await readHomeRecord(home);
  const ca = await readHomeCa(home);
  if (joined === undefined || ca === undefined || joined.url === url || computePin(ca) === pin) return;
  await confirmLoss(
    context,
    `this machine is the node ${joined.name} of another cluster (${joined.url}), and would lose that credential; another --home keeps both`,
  );
}
