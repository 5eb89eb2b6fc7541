import { join } from 'node:path';
import {
  type JoinedCluster,
  findSupervisor,
  isAlive,
  readHomeRecord,
  readState,
  resolveHomes,
  signalProcess,
} from '@das/cluster-home';
import { loadConfig, readSecretSetting } from '@das/platform/basics';
import { followLog, readServerRecord } from '@das/embedded-servers';
import { JoinedNode, startCluster } from '@das/supervisor';
import { z } from 'zod';
import type { Context } from '../../context.js';
import { findMountWarning } from '../../output/cluster/mount-warning.js';
import { hasSlots } from '../../output/cluster/start-warnings.js';
import { checkNotOwnCluster, confirmOtherCluster } from '../up/confirm-start.js';
import { planPermit, withNodeSettings } from '../up/node-settings.js';
import { prepareMachine } from '../up/prepare-machine.js';
import { applySavedStart } from '../up/saved-start.js';
import { listWantedPorts, serve, toNodeOptions } from '../up/up.js';
import { checkSavedBind, checkStart } from '../up/up-checks.js';
import { joinDetached, runSupervised } from '../up/up-detached.js';
import { type StartOptions, parseRelayOptions } from '../up/up-options.js';
import { type NodeLifetimePlan, planNodeLifetime, withAllocationHome } from './allocation.js';
import { enrolOrReuseCredential, readJoinedCluster } from './enrol.js';
import { parseJoinUrl, readInvitation } from './invitation.js';
import { joinAsServer } from './join-server.js';

const joinConfig = z.object({ DAS_PRINT_LOG: z.enum(['on', 'off']).default('off') });

/** `das join [URL [INVITATION]]`: runs a node of an existing cluster on this machine. */
export const joinCluster = (given: Context<StartOptions>, url: string, all: readonly string[]): Promise<void> =>
  url ? withAllocationHome(given, (context) => joinInHome(context, url, all)) : joinInHome(given, url, all);

async function joinInHome(given: Context<StartOptions>, url: string, all: readonly string[]): Promise<void> {
  const homes = resolveHomes(given.options, given.io);
  const home = homes.join;
  const hasOnlyUrl = Boolean(url) && all[1] === undefined && given.options.invitationFile === undefined;
  const hasMoved = hasOnlyUrl && !given.options.server && (await readHomeRecord(home)).joined !== undefined;
  const invitation = url && !hasMoved ? await readInvitation(given, url, all[1]) : undefined;
  if (given.options.server || (!invitation && (await readServerRecord(homes.up))))
    return joinAsServer(given, homes, invitation);
  const context = await applySavedStart(withNodeSettings(given), 'join', home);
  const { options, io } = context;
  // An invalid value is refused before anything is installed or started, and before the invitation is used up.
  parseRelayOptions(options);
  if (given.options.bind === undefined) await checkSavedBind(options.bind);
  if (hasMoved && (await followCluster(context, home, parseJoinUrl(url)))) return;
  const stay = await planNodeLifetime(context);
  const permit = planPermit({ ...io.env, ...stay.env });
  await checkStart(home, options.bind, listWantedPorts(context));
  if (invitation) await checkNotOwnCluster(homes, invitation.pin);
  if (invitation) await confirmOtherCluster(context, home, invitation);
  const run = <T>(work: (own: Context<StartOptions>) => Promise<T>): Promise<T> =>
    options.supervised === true ? runSupervised(context, work) : work(context);
  const recalled = invitation ? undefined : await run((own) => readJoinedCluster(own, home));
  if (options.supervised !== true) await prepareMachine(context, 'join');
  const joined = recalled ?? (await enrolOrReuseCredential(context, home, invitation!, permit));
  warnOfUnusedSettings(context, joined);
  if (options.supervised !== true) await warnOfMissingMount(context);
  if (options.detach === true) return joinDetached(context, homes);
  // An allocation can end at any time, so its node must not lead.
  const mustWork = stay.isAllocated && joined.role !== 'worker';
  if (mustWork) context.note('in an allocation, the node runs only the services of a worker');
  await run((own) => serveJoinedNode(own, home, mustWork ? { ...joined, role: 'worker' } : joined, stay));
}

async function warnOfMissingMount({ io, clock, warn }: Context<StartOptions>): Promise<void> {
  const warning = hasSlots(io.env) ? await findMountWarning(io.env, clock) : undefined;
  if (warning !== undefined) warn(warning);
}

function warnOfUnusedSettings({ io, options, warn }: Context<StartOptions>, { role }: JoinedCluster): void {
  if (readSecretSetting(io.env, 'DAS_DATABASE_URL'))
    warn('DAS_DATABASE_URL has no effect, because a node that joins has no store');
  if (role === 'worker' && options.port !== undefined) warn('--port has no effect, because a worker has no API');
}

async function serveJoinedNode(
  context: Context<StartOptions>,
  home: string,
  joined: JoinedCluster,
  stay: NodeLifetimePlan,
): Promise<void> {
  const { io } = context;
  const start = (signal: AbortSignal) =>
    startCluster({
      home,
      nodes: [joined.name],
      joined,
      ...toNodeOptions(context),
      natsUrl: joined.brokerUrl,
      databaseUrl: 'none',
      // The cluster may store objects in a folder that this machine cannot read. With `remote`, other nodes handle all requests for
      // objects.
      env: { DAS_OBJECTS: 'remote', DAS_GOSSIP_LABEL: joined.gossipLabel, ...io.env, DAS_NATS_TOKEN: undefined },
      nodeEnv: () => stay.env,
      signal,
    });
  const stopPrinting =
    loadConfig(joinConfig, io.env).DAS_PRINT_LOG === 'on'
      ? printLog(context, join(home, 'log', `${joined.name}.log`))
      : undefined;
  await serve(context, 'join', start, stay.stopAt).finally(stopPrinting);
}

/** A closed output must not stop the node, and the file still has the lines. */
const printLog = ({ io, clock }: Context, file: string) =>
  followLog(file, clock, (lines) => void io.out(lines).catch(() => undefined));

/**
 * `das join URL` without an invitation: saves the new address of the cluster. Returns true if a supervisor runs the node already.
 * @throws StartError if `url` does not lead to the cluster of this home; CredentialError if the node was removed.
 */
async function followCluster(context: Context<StartOptions>, home: string, url: string): Promise<boolean> {
  const { options, io, clock } = context;
  const access = { home, clock, env: io.env, ...parseRelayOptions(options) };
  await new JoinedNode(await readJoinedCluster(context, home), access).move(url);
  if (!(await findSupervisor(home))) return false;
  for (const { process } of (await readState(home))?.nodes ?? [])
    if (process && (await isAlive(process))) signalProcess(process.pid, 'SIGTERM');
  await context.print({ url }, `the node of this machine restarts, and connects to ${url}`);
  return true;
}
