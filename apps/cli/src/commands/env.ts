import { resolve } from 'node:path';
import type { Hosts } from '@das/contracts';
import {
  type ClusterState,
  type Credentials,
  listRunningProcesses,
  readCaFile,
  readState,
  resolveHome,
  writePrivateFile,
} from '@das/cluster-home';
import { formatShellWords } from '@das/kernel';
import { computePin } from '@das/platform/basics';
import type { CliClient } from '../client/cli-client.js';
import { listOwnNodes } from '../client/own-cluster.js';
import type { Context, GlobalOptions } from '../context.js';
import { createClusterUnknownError } from '../errors.js';
import { noteOmittedServices } from '../output/cluster/start-warnings.js';
import { type MachineFlags, planMachines } from '../plan/machines.js';
import { openJobHosts } from './hosts/open-hosts.js';

type EnvOptions = GlobalOptions & MachineFlags & { readonly forClient?: boolean };

/**
 * `das env`: prints the variables with which programs reach the cluster, as commands of a POSIX shell.
 * @throws NoClusterError if no cluster runs and none may be started.
 */
export async function printEnv(context: Context<EnvOptions>): Promise<void> {
  const client = (await context.createClient()) as CliClient;
  if (client.endpoint.urls.length === 0) throw createClusterUnknownError(client.endpoint.home);
  if (context.options.forClient)
    return context.io.out(`${JSON.stringify(await describeCredentials(context, client))}\n`);
  const home = client.endpoint.home && resolveHome(context.options, context.io);
  const state = home === undefined ? undefined : await readState(home);
  if (home !== undefined) noteOmittedServices(context, home, state);
  const variables = await listVariables(context, client, state);
  const lines = Object.entries(variables).flatMap(([name, value]) =>
    value === undefined ? [] : `export ${name}=${formatShellWords([value])}`,
  );
  await context.print(variables, lines.join('\n'));
}

async function listVariables({ io }: Context, { endpoint }: CliClient, state: ClusterState | undefined) {
  const { urls, token, ca, home } = endpoint;
  return {
    // One address, so that `curl` can use it. Our clients learn the others from that node.
    DAS_URL: urls[0],
    DAS_LOCAL_URL: home && urls[0],
    DAS_HOME: home?.named ? home.path : undefined,
    DAS_TOKEN: token,
    // CURL_CA_BUNDLE would make `curl` reject every other server.
    DAS_CA_FILE: ca && (await provideCaFile(io, ca)),
    // The tools of NATS read this name. DAS_NATS_URL would tell the next cluster to start no server of its own.
    NATS_URL: state?.nats?.url,
  };
}

/** Returns the path of a file with the certificate `ca`. A given file needs no copy, for which a container may have no writable home. */
async function provideCaFile({ env, cwd }: Context['io'], ca: string): Promise<string> {
  if ((await readCaFile(env)) === ca) return resolve(cwd, env['DAS_CA_FILE']!);
  return writePrivateFile(env, `ca-${computePin(ca)}.crt`, ca);
}

/** Returns what the Python and TypeScript clients need to know. */
async function describeCredentials(context: Context<EnvOptions>, client: CliClient): Promise<Credentials> {
  const { options, io } = context;
  const { endpoint } = client;
  const { urls, token, ca, home } = endpoint;
  const local = home && { home: home.path, processes: await listRunningProcesses(resolveHome(options, io)) };
  const ownNodes = await listOwnNodes(endpoint, options, io);
  return { urls, token, ca, ownNodes, ...local, ...(await connectHosts(context, client)) };
}

/** A program cannot show prompts or notes later. So it waits for the hosts that it names, but not for the saved ones. */
async function connectHosts(context: Context<EnvOptions>, client: CliClient): Promise<{ readonly hosts?: Hosts }> {
  const { named } = await planMachines(context.options, context.io);
  const link = await openJobHosts(context, client, { named, mayAsk: named !== undefined });
  try {
    await link?.waitForTargets();
    const hosts = await link?.toOption();
    return hosts ? { hosts } : {};
  } finally {
    await link?.close();
  }
}
