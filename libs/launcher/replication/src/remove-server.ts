import { type Clock, UsageError } from '@das/kernel';
import { waitUntil } from '@das/platform/basics';
import { listAddresses, listServerFiles, readServerRecord } from '@das/embedded-servers';
import { ServerClient } from './server-client.js';

/** Time for which a step is repeated (ms). A failover takes 25 s, and etcd refuses a removal for 5 s after a machine has connected. */
const removeMs = 40_000;

/**
 * Removes a lost machine from the servers, and resolves when the supervisor of `home` knows that its place is free. `confirm` runs
 * before the removal, and can reject to prevent it.
 * @throws UsageError if the machine is unknown, still runs, or may have the only copy of a commit; Error if no majority replies.
 */
export async function removeServer(
  home: string,
  name: string,
  clock: Clock,
  confirm: () => Promise<void>,
): Promise<void> {
  const record = await readServerRecord(home);
  if (record === undefined)
    throw new UsageError(`${home} is not the home of a server machine`, {
      hint: 'run the command on a machine that was started with --replicas 3 or --server',
    });
  const client = await ServerClient.open(listServerFiles(home));
  const view = await client.readEtcd(listAddresses(record));
  const lost = view.members.find((member) => [member.name, member.address].includes(name));
  if (lost === undefined)
    throw new UsageError(`there is no server ${name}`, {
      expected: view.members.map((member) => member.name || member.address).join(', '),
      hint: 'if it is removed already, `das node invite --role server` prints the command for its successor',
    });
  if (lost.address === record.address || (await client.check(lost.address, 'liveness')))
    throw new UsageError(`the server ${name} still runs`, {
      hint: 'run `das down` on it, and repeat this command on another server machine',
    });
  await confirm();
  const waiting = { clock, withinMs: removeMs, everyMs: 500 };
  if (!(await waitUntil(() => client.hasPrimary(view.members.filter((member) => member !== lost)), waiting)))
    throw new UsageError(`no other server has the primary database, so only ${name} may have the latest commits`, {
      hint: `start ${name} again; if its disk is lost, see "Replace a machine" in docs/guides/cluster/replication.md`,
    });
  const remove = () => client.remove(view, lost).then(() => true);
  if (!(await waitUntil(() => remove().catch(() => false), waiting))) await remove();
  await waitUntil(async () => !listAddresses((await readServerRecord(home))!).includes(lost.address), waiting);
}
