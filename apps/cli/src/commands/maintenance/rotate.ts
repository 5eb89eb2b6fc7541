import { existsSync } from 'node:fs';
import { formatList } from '@das/contracts';
import { findSupervisor, getTokenFile, readHomeRecord } from '@das/cluster-home';
import { SecretBox, deriveVariablesKey } from '@das/platform/basics';
import { readServerRecord } from '@das/embedded-servers';
import {
  type Reseal,
  checkClusterIsStopped,
  listAccess,
  replaceStoredSecrets,
  useDatabase,
} from '@das/store-core/maintenance';
import { replaceHomeSecrets } from '@das/supervisor';
import { formatCount } from '@das/kernel';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { type ConfirmOptions, confirmLoss } from '../confirm-loss.js';
import { withSavedSettings } from '../up/saved-start.js';
import { locateData, requireDatabase, runOnDatabase } from './home-data.js';

/** The secrets that only the operator can replace, by the setting that brings them into the cluster. */
const remainingSteps = {
  DAS_DATABASE_URL: 'change the password of the database',
  DAS_NATS_URL:
    'give your NATS server the new token or the output of `das cluster setup --nats`, or replace its own credentials',
  DAS_NATS_TOKEN: 'change this token, from which the key of --env is derived',
  DAS_MQTT_URL: 'give the broker a new password, and set DAS_MQTT_PASSWORD to it',
  DAS_GOSSIP_KEYRING_FILE: 'replace the keys in this file',
  DAS_TLS_KEY: 'replace this key and its certificate',
};

/** `das cluster rotate-keys all`: replaces every secret that the cluster has created. @throws UsageError, before anything has changed. */
export async function rotateSecrets(given: Context<ConfirmOptions>): Promise<void> {
  const context = await withSavedSettings(given);
  const { home, url } = locateData(context);
  const { env } = context.io;
  const now = context.clock.now();
  await checkRotation(context, home);
  requireDatabase(home, url);
  if (url !== undefined) await checkHomeHasSecrets(home);
  const unreadable = await runOnDatabase(context, async (found) => {
    const access = await useDatabase(found, (db) => checkClusterIsStopped(db).then(() => listAccess(db)));
    await confirmLoss(given, describeLoss(home, access));
    return replaceHomeSecrets({ home, env, now }, (oldToken, newToken) =>
      useDatabase(found, (db) => replaceStoredSecrets(db, createReseal(oldToken, newToken), now)),
    );
  });
  const tokenFile = getTokenFile(home);
  await context.print({ home, tokenFile }, `replaced the secrets of the cluster; its new token is in ${tokenFile}`);
  context.note('after `das up`, other machines must join again, and each user needs a new token');
  context.note('jobs and the webhook stay; after a break-in, check `das jobs` and set alert-webhook with `das config`');
  if (unreadable > 0)
    context.note(`jobs whose --env is damaged or has another key than the token's, and is unchanged: ${unreadable}`);
  for (const [name, step] of Object.entries(remainingSteps))
    if (env[name] || env[`${name}_FILE`]) context.warn(`${name} is set, so also ${step}`);
}

async function checkRotation({ io }: Context, home: string): Promise<void> {
  if (await readServerRecord(home))
    throw new UsageError('three server machines share these secrets, so one of them cannot replace them', {
      hint: 'follow "Replace all secrets" in docs/guides/cluster/replication.md',
    });
  if (await findSupervisor(home))
    throw new UsageError(`the cluster in ${home} runs with these secrets`, {
      hint: 'run `das down`, this command, and `das up`; running jobs then continue',
    });
  if (io.env['DAS_TOKEN'])
    throw new UsageError('DAS_TOKEN is set, so the next `das up` would bring that token back', {
      hint: 'unset it, also in the scripts that start the cluster, and repeat the command',
    });
}

/** In another home, the rotation would end the access of all users, but the token and the authority of the cluster would stay valid. */
async function checkHomeHasSecrets(home: string): Promise<void> {
  if (existsSync(getTokenFile(home)) || (await readHomeRecord(home)).up) return;
  throw new UsageError(`${home} has no secrets of a cluster`, {
    hint: 'run the command on the machine of `das up`, or set --home',
  });
}

function describeLoss(home: string, { users, nodes }: Awaited<ReturnType<typeof listAccess>>): string {
  const describe = (names: string[], what: string) =>
    names.length === 0 ? [] : `${formatCount(names.length, what)} (${formatList(names)})`;
  const losers = ['the admin token', describe(users, 'user'), describe(nodes, 'joined node')].flat();
  return `this would end the access of ${formatList(losers)} to the cluster in ${home}`;
}

function createReseal(oldToken: string, newToken: string): Reseal {
  const before = new SecretBox(deriveVariablesKey(oldToken));
  const after = new SecretBox(deriveVariablesKey(newToken));
  return (job, sealedEnv) => {
    // An interrupted rotation may have used the new key already.
    const text = before.open(job, sealedEnv) ?? after.open(job, sealedEnv);
    return text === undefined ? undefined : after.seal(job, text);
  };
}
