import { type ServerRecord, limits, serverAddressSchema } from '@das/contracts';
import { resolveToken } from '@das/cluster-home';
import { formatShellWords, toLocalHost, formatCount } from '@das/kernel';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { isOwnAddress, parsePort } from './up-checks.js';
import type { StartOptions } from './up-options.js';

const otherServers = ['DAS_NATS_URL', 'DAS_MQTT_URL', 'DAS_DATABASE_URL', 'DAS_DATABASE_URL_FILE'];

/** Returns the address of a new server machine. @throws UsageError if it is not one IP address, or a setting names other servers. */
export function checkServerOptions({ io }: Context, bind: string | undefined): string {
  const other = otherServers.find((name) => io.env[name]);
  if (other)
    throw new UsageError('a server machine runs its own NATS and Postgres', {
      field: other,
      hint: `put ${other}= before the command, so that the home forgets it too`,
    });
  if (bind !== undefined && serverAddressSchema.safeParse(bind).success && toLocalHost(bind) === bind) return bind;
  throw new UsageError('a server machine needs one fixed address', {
    field: '--bind',
    expected: 'the IP address at which the other machines reach this one, such as 10.0.0.1',
  });
}

/** @throws UsageError if the machine has lost the address by which the other servers know it. */
async function checkServerAddress(home: string, { name, address, members }: ServerRecord): Promise<void> {
  if (await isOwnAddress(address)) return;
  const replace = `, or replace it: run \`das node replace ${name}\` on another server machine; only after it has succeeded, run \`${formatShellWords(['rm', '-r', home])}\` here, which deletes this machine's copy of the database, its keys and its logs; then run the printed line`;
  throw new UsageError(`the server ${name} needs the address ${address}, which this machine no longer has`, {
    hint: `give the machine this address again${members.length < limits.serverMachines ? '' : replace}`,
  });
}

/** Adds the address of a server machine to its options. @throws UsageError if they contradict what the other machines know. */
export async function withServerOptions(
  context: Context<StartOptions>,
  home: string,
  record: ServerRecord,
): Promise<Context<StartOptions>> {
  const { options, io } = context;
  await checkServerAddress(home, record);
  const fixed = [
    ['--bind', options.bind, record.address],
    ['--nats-port', options.natsPort, String(record.natsPort)],
    ['DAS_TOKEN', io.env['DAS_TOKEN'], resolveToken(home, {})],
  ] as const;
  for (const [field, given, value] of fixed)
    if (given && given !== value)
      throw new UsageError(`${field} of a server machine cannot change, because the other servers rely on it`, {
        hint: `omit ${field}, and add --reset if the last start has saved it`,
      });
  const objects = io.env['DAS_OBJECTS'];
  if (objects && objects !== record.settings.DAS_OBJECTS)
    context.warn(`DAS_OBJECTS has no effect; all server machines use ${record.settings.DAS_OBJECTS}`);
  return { ...context, options: { ...options, bind: checkServerOptions(context, record.address) } };
}

/** `das up --replicas 3` in a home that is not a server machine yet. Its jobs and files stay. */
export async function convertHome(context: Context<StartOptions>, home: string): Promise<ServerRecord> {
  const { options, io, clock } = context;
  const address = checkServerOptions(context, options.bind);
  const copyObjects = async (url: string, folder: string): Promise<void> => {
    const { copyObjectsIntoDatabase, useDatabase } = await import('@das/store-core/maintenance');
    const copied = await useDatabase(url, (db) => copyObjectsIntoDatabase(db, folder));
    context.note(`copied ${formatCount(copied, 'object')} from ${folder} into Postgres, which stores them from now on`);
  };
  const { bootstrapServers } = await import('@das/replication');
  context.note(`preparing this machine as the first of ${limits.serverMachines} servers …`);
  const natsPort = parsePort(options.natsPort, '--nats-port');
  return bootstrapServers({ home, env: io.env, clock, name: 'node-1', address, natsPort, copyObjects });
}
