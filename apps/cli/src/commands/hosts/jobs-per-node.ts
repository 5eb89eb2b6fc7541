import type { ClusterClient } from '@das/api-client';
import { type Hosts, api, mayRunOn, optionUnits } from '@das/contracts';
import type { MachinePlan } from '../../plan/machines.js';

/** The nodes of this machine, and those that a job reaches over SSH. */
export interface NodeNames {
  readonly own: readonly string[];
  readonly remote: readonly string[];
}

/**
 * Lets the number of `-j` count for each node if the job names hosts, as GNU parallel does, and prints the total. Returns the option
 * `concurrency`, or undefined if it stays as it was typed. @throws the errors of the client.
 */
export async function spreadJobs(
  plan: MachinePlan,
  note: (message: string) => void,
  client: ClusterClient,
  hosts: Hosts,
  { own, remote }: NodeNames,
): Promise<string | undefined> {
  const jobs = optionUnits.jobs.parse(plan.jobs ?? '');
  if (typeof jobs !== 'number' || !remote.some((name) => Object.hasOwn(hosts, name))) return undefined;
  const { nodes } = await client.call(api.listNodes, {});
  const known = [
    ...[...own, ...remote].map((name) => ({ name })),
    ...nodes.filter(({ state, slots }) => state === 'alive' && slots > 0),
  ];
  const choice = { hosts, placement: plan.placement };
  const { size } = new Set(known.filter((node) => mayRunOn(choice, node)).map(({ name }) => name));
  // On one node, both meanings give the same number, and only a plain 1 keeps the order of the items.
  if (size <= 1) return undefined;
  note(`-j ${jobs} counts for each of ${size} nodes: up to ${jobs * size} in all`);
  return `${jobs}/node`;
}
