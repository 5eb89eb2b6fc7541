import { text } from 'node:stream/consumers';
import { hasCode } from '@das/api-client';
import { api, policyNames } from '@das/contracts';
import { createValueError } from '@das/kernel';
import type { Context } from '../context.js';
import { formatTable } from '../core/format.js';
import { type ConfirmOptions, confirmLoss } from './confirm-loss.js';

const createNameError = (given: string, names: readonly string[]): Error =>
  createValueError(given, 'a policy', 'name', `one of ${names.join(', ')}`);

/** `das config list`. */
export async function printPolicies(context: Context): Promise<void> {
  const list = await (await context.createClient()).call(api.listPolicies, {});
  const rows = list.policies.map((policy) => [policy.name, policy.value, policy.default, policy.help]);
  await context.print(list, formatTable(['NAME', 'VALUE', 'DEFAULT', 'MEANING'], rows));
}

/** `das config get NAME`. @throws UsageError if the name is unknown. */
export async function printPolicy(context: Context, given: string): Promise<void> {
  const { policies } = await (await context.createClient()).call(api.listPolicies, {});
  const policy = policies.find(({ name }) => name === given);
  if (policy === undefined)
    throw createNameError(
      given,
      policies.map(({ name }) => name),
    );
  await context.print(policy, policy.value);
}

/** `das config set NAME VALUE`. @throws UsageError if the name is unknown. */
export async function setPolicy(
  context: Context<ConfirmOptions>,
  given: string,
  [, typed = '']: readonly string[],
): Promise<void> {
  const name = policyNames.find((known) => known === given);
  if (name === undefined) throw createNameError(given, policyNames);
  const value = typed === '-' ? (await text(context.io.stdin)).trim() : typed;
  const client = await context.createClient();
  const set = await client.call(api.setPolicy, { name, value }).catch(async (thrown: unknown) => {
    if (!hasCode(thrown, 'DELETION_UNCONFIRMED')) throw thrown;
    await confirmLoss(context, thrown.problem.detail);
    return client.call(api.setPolicy, { name, value, mayDelete: true });
  });
  await context.print(set, `${name} is ${set.value}`);
  if (set.expiredJobs > 0) context.note(`ended jobs that will be deleted from the next minute on: ${set.expiredJobs}`);
  if (set.needsRestart) context.note('this takes effect at the next start, after all control nodes have stopped');
}
