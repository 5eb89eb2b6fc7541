import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  Fault,
  type RequestOf,
  type ServerSecrets,
  admitNode,
  api,
  bootstrapGossipFrom,
  checkFit,
  serverRecordName,
  serverSetSchema,
  limits,
} from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, LOGGER, type Logger, hashToken, loadTokens, writeAudit } from '@das/platform';
import { isSignedToken } from '@das/platform/basics';
import { Controller, Inject, Req } from '@nestjs/common';
import type { Request } from 'express';
import { Serves } from '../operations/serves.js';
import { LoginsService } from '../shared/logins.service.js';

type Servers = ServerSecrets['servers'];

/** Returns the facts of the servers. @throws Fault REQUEST_INVALID unless this node runs on a server machine. */
export async function readServers({ DAS_HOME, DAS_AUTHORITY }: CommonSettings): Promise<Servers> {
  const text = DAS_AUTHORITY && (await readFile(join(DAS_HOME, serverRecordName), 'utf8').catch(() => undefined));
  if (text) return serverSetSchema.parse(JSON.parse(text));
  throw new Fault('REQUEST_INVALID', 'this node does not run on a server machine', {
    hint: 'use the address of a machine that was started with `das up --replicas 3` or `das join --server`',
  });
}

/** @throws Fault REQUEST_INVALID if no server is missing. */
export function checkFreePlace({ members }: Servers): void {
  if (members.length >= limits.serverMachines)
    throw new Fault('REQUEST_INVALID', `the cluster has its servers: ${members.map(({ name }) => name).join(', ')}`, {
      hint: 'if one of them is lost, run `das node replace NAME`',
    });
}

/** Admits server machines. The node replies from the files of its own home, so the secrets never cross the bus. */
@Controller()
export class ServersController {
  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly common: CommonSettings,
    private readonly logins: LoginsService,
  ) {}

  @Serves(api.joinServer)
  async join(request: RequestOf<typeof api.joinServer>, @Req() http: Request): Promise<ServerSecrets> {
    const { name, natsKey, invitation, address } = request;
    const servers = await readServers(this.common);
    const admission = { name, natsKey, hash: hashToken(invitation), isServer: true };
    await this.logins.count(http.res!, this.bus.request(admitNode, { ...admission, isDryRun: true }));
    // Every node with a store can write invitations, and reply in place of the others.
    if (!isSignedToken(invitation, servers.ca.key, this.clock.now()))
      throw new Fault('INVITATION_INVALID', 'this invitation has expired, or no server machine has created it', {
        hint: 'run `das node invite --role server` on one',
      });
    checkFit(request, this.clock.now());
    const twin = servers.members.find((member) => member.name === name || member.address === address);
    if (twin)
      throw new Fault('NODE_NAME_TAKEN', `the cluster already has the server ${twin.name} at ${twin.address}`, {
        hint: `choose another --name and --bind; if its disk is lost, run \`das node replace ${twin.name}\``,
      });
    checkFreePlace(servers);
    const secrets = { servers, ...(await this.#readSecrets()) };
    // Only a request that gets its reply uses up the invitation.
    await this.bus.request(admitNode, admission);
    const actor = { tokenId: invitation.split('_')[1], address: http.ip };
    writeAudit(this.log, actor, { action: 'node.join', object: name, detail: { role: 'server' } });
    return secrets;
  }

  async #readSecrets(): Promise<Omit<ServerSecrets, 'servers'>> {
    const { DAS_HOME, DAS_AUTHORITY, DAS_NODE: node } = this.common;
    const folder = join(DAS_HOME, 'nats', 'accounts');
    const accounts: Record<string, string> = {};
    for (const name of await readdir(folder))
      if (name.endsWith('.jwt')) accounts[name] = await readFile(join(folder, name), 'utf8');
    const { revision, keys } = (await this.bus.request(bootstrapGossipFrom, { node }, { node })).body;
    const authority = await readFile(DAS_AUTHORITY!, 'utf8');
    return { authority, token: loadTokens(this.common).rest!, accounts, gossip: { revision, keys } };
  }
}
