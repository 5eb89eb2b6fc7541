import { api, startFields } from '@das/contracts';
import { type Homes, createHome, readHomeCa } from '@das/cluster-home';
import { computePin } from '@das/platform/basics';
import { readServerRecord } from '@das/embedded-servers';
import { findLocalAddress } from '@das/supervisor';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { withNodeSettings } from '../up/node-settings.js';
import { prepareMachine } from '../up/prepare-machine.js';
import { checkServerOptions } from '../up/replicas.js';
import { listWantedPorts, runCluster } from '../up/up.js';
import { checkStart } from '../up/up-checks.js';
import type { StartOptions } from '../up/up-options.js';
import { withCandidate } from './enrol.js';
import type { Invitation } from './invitation.js';
import { describeApplicant, openCluster } from './request-credential.js';

/** `das join --server`: gets the secrets of the cluster. From then on, the machine is like the first one, and runs `das up`. */
export async function joinAsServer(
  context: Context<StartOptions>,
  homes: Homes,
  invitation?: Invitation,
): Promise<void> {
  const { name, ...options } = context.options;
  const refused = ['via', 'outboundOnly', 'idleExit', 'timeLimit'];
  const given = startFields.find((field) => refused.includes(field.name) && field.name in options);
  if (given)
    throw new UsageError('a server machine must stay, and reach the other servers directly', {
      hint: `omit ${given.flag}`,
    });
  const known = await readServerRecord(homes.up);
  if (known && name !== undefined && name !== known.name)
    throw new UsageError(`this machine is the server ${known.name}`, { hint: 'omit --name' });
  if (known) await checkSameCluster(homes.up, invitation);
  else if (invitation) await enrolServer(withNodeSettings(context), homes, invitation);
  else throw new UsageError('this machine is not a server yet', { hint: 'run `das node invite --role server` on one' });
  await runCluster({ ...context, options });
}

async function checkSameCluster(home: string, invitation: Invitation | undefined): Promise<void> {
  const ca = await readHomeCa(home);
  if (invitation && ca && computePin(ca) !== invitation.pin)
    throw new UsageError(`${home} is a server of another cluster`, { hint: 'choose another --home' });
}

async function enrolServer(context: Context<StartOptions>, homes: Homes, invitation: Invitation): Promise<void> {
  const { options, io, clock } = context;
  const { checkHomeHasNoData, checkServerMachine, saveServerSecrets } = await import('@das/replication');
  const { hostname, port } = new URL(invitation.url);
  const found = options.bind ?? (await findLocalAddress(hostname.replace(/^\[|\]$/g, ''), Number(port || 443)));
  const address = checkServerOptions(context, found);
  // All that can fail on this machine is checked before the invitation is used up.
  for (const home of [homes.up, homes.join]) await checkStart(home, address, listWantedPorts(context));
  await checkHomeHasNoData(homes.up);
  await checkServerMachine(address, io.env);
  await prepareMachine(context, 'server');
  createHome(homes.up);
  await withCandidate(context, homes.up, async (candidate) => {
    const client = await openCluster(invitation.url, invitation, clock);
    const secrets = await client.call(api.joinServer, { ...describeApplicant(invitation, candidate, clock), address });
    await saveServerSecrets(homes.up, { name: candidate.name, address }, secrets);
  });
}
