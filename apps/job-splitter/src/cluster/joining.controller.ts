import {
  Fault,
  api,
  bootstrapGossipFrom,
  createToken,
  expelNode,
  formatList,
  forwardRenewal,
  isAvailable,
  issueCredential,
  type JoinReply,
  type JoinRequest,
  type NodeView,
  type ReplyOf,
  type RequestOf,
  hostReported,
} from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import {
  BUS,
  CLOCK,
  CommonSettings,
  CredentialFile,
  LOGGER,
  type Logger,
  NODE_ID,
  createRandomKey,
  generateToken,
  hashToken,
  loadTokens,
  writeAudit,
} from '@das/platform';
import { computePin } from '@das/platform/basics';
import { Controller, Inject, Req } from '@nestjs/common';
import type { Request } from 'express';
import { askAuthority } from '../shared/ask-authority.js';
import { type Caller, getCaller, requireTokenHash } from '../shared/caller.js';
import { LoginsService } from '../shared/logins.service.js';
import { Serves } from '../operations/serves.js';
import { ClusterService } from './cluster.service.js';
import { GossipKeyRotationService } from './gossip-key-rotation.service.js';
import { checkFreePlace, readServers } from './servers.controller.js';

type Listed = Pick<NodeView, 'name' | 'state' | 'role' | 'invitation'>;

/** @throws Fault NODE_NOT_FOUND for a running node with the authority, because it would list itself again. */
function checkRemovable(name: string, nodes: readonly Listed[]): void {
  if (nodes.some((node) => node.name === name && node.role === 'authority' && isAvailable(node)))
    throw new Fault('NODE_NOT_FOUND', `no node ${name} has joined with an invitation`, {
      hint: 'this node was started with das up; run das down on its machine first',
    });
}

/** Describes the access that the owner of a removed node can still have, and how to end it. `nodes` is the list before the removal. */
function listRemainingAccess(
  { name, role, isRevoked }: ReplyOf<typeof expelNode> & { readonly name: string },
  nodes: readonly Listed[],
): string[] {
  const rotate = 'if you do not trust its machine, run das cluster rotate-keys all';
  if (role === 'authority') return [`${name} still has all secrets, and is listed again when it starts; ${rotate}`];
  const invitation = nodes.find((node) => node.name === name)?.invitation;
  const others = nodes.flatMap((node) =>
    invitation && node.invitation === invitation && node.name !== name ? node.name : [],
  );
  return [
    others.length > 0 &&
      `other nodes have joined with the same invitation (${invitation}) and keep their access: ${formatList(others)}; remove those that you do not know`,
    role === 'control' && `${name} has seen tokens, and its TLS certificate is valid until it expires; ${rotate}`,
    !isRevoked && `${name} still has the password of the broker; change it, and let the other machines join again`,
  ].filter((warning) => warning !== false);
}

const gossipKeyBytes = 32;
const authorityUrlsMax = 16;
const serverInvitationMsMax = 3_600_000;

/** Passes requests to join and to remove nodes to a node with the authority. */
@Controller()
export class JoiningController {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly credential: CredentialFile,
    private readonly common: CommonSettings,
    private readonly rotation: GossipKeyRotationService,
    private readonly logins: LoginsService,
    private readonly cluster: ClusterService,
  ) {}

  @Serves(api.inviteNode)
  async invite({ role: wanted, uses, expiresMs }: RequestOf<typeof api.inviteNode>, @Req() http: Request) {
    const { ca, natsJwt } = this.#requireCredential();
    this.#checkBrokerPassword();
    const role = wanted ?? (natsJwt === undefined ? 'control' : 'worker');
    if (role === 'worker' && natsJwt === undefined)
      throw new Fault(
        'REQUEST_INVALID',
        'all nodes share one password for this broker, so it cannot restrict a worker',
        {
          field: 'role',
          hint: 'use --role control, or the NATS server that das up starts',
        },
      );
    // Its nodes permit all folders of their user, and expect no other leader. Only a worker changes nothing about that.
    if (role === 'control' && this.common.DAS_LOOPBACK === 'true')
      throw new Fault('REQUEST_INVALID', 'a loopback cluster admits only workers', {
        field: 'role',
        hint: 'omit --role, or run das down, and das up --bind ADDR with an address that the machines reach',
      });
    const caller = getCaller(http);
    const key = role === 'server' ? await this.#permitServerInvitation(caller, uses, expiresMs) : undefined;
    const expiresAt = Math.ceil(this.clock.now() + expiresMs);
    const { id, text, hash } = generateToken(key === undefined ? undefined : { key, expiresAt });
    const nodeRole = role === 'server' ? ('authority' as const) : role;
    const limits = { validMs: expiresMs, usesLeft: uses === 'any' ? undefined : uses, nodeRole };
    const stored = {
      tokenHash: requireTokenHash(caller),
      id,
      hash,
      user: 'invitation',
      scopes: ['join'] as const,
      note: '',
      ...limits,
    };
    const { token } = (await this.bus.request(createToken, stored)).body;
    caller.audit({ action: 'node.invite', object: id, detail: limits });
    return { id, invitation: `${text}.${computePin(ca)}`, role, expiresAt: token.expiresAt };
  }

  @Serves(api.joinNode)
  async join(request: JoinRequest, @Req() http: Request): Promise<JoinReply> {
    this.#checkBrokerPassword();
    const credential = await this.logins.count(http.res!, askAuthority(this.bus, issueCredential, request));
    const actor = { tokenId: request.invitation.split('_')[1], address: http.ip };
    writeAudit(this.log, actor, { action: 'node.join', object: request.name, detail: { role: credential.role } });
    const { body } = await this.bus.request(bootstrapGossipFrom, { node: this.node }, { node: this.node });
    const gossip = { label: body.label, revision: body.revision, keys: body.keys };
    return { credential, brokerUrl: this.#brokerUrl, urls: await this.#listAuthorityUrls(), gossip };
  }

  @Serves(api.renewNode)
  async renew(request: RequestOf<typeof api.renewNode>, @Req() http: Request) {
    this.#requireCredential();
    const credential = await this.logins.count(http.res!, askAuthority(this.bus, forwardRenewal, request));
    writeAudit(this.log, { address: http.ip }, { action: 'node.renew', object: request.node });
    return { credential, brokerUrl: this.#brokerUrl, urls: await this.#listAuthorityUrls() };
  }

  /** A node needs these addresses from its first second on. Otherwise it cannot renew after the loss of the server that admitted it. */
  async #listAuthorityUrls(): Promise<string[]> {
    const { nodes } = await this.cluster.readNodes();
    const urls = nodes.flatMap(({ role, restUrl }) =>
      role === 'authority' && restUrl?.startsWith('https:') ? restUrl : [],
    );
    return urls.slice(0, authorityUrlsMax);
  }

  get #brokerUrl(): string {
    return this.common.DAS_MQTT_URL ?? this.common.DAS_NATS_URL;
  }

  @Serves(api.reportHost)
  async reportHost(report: RequestOf<typeof api.reportHost>) {
    this.bus.publish(hostReported, report);
    return {};
  }

  /** Revokes the credential first, so that the node cannot request the new gossip key. */
  @Serves(api.removeNode)
  async remove({ node: name }: RequestOf<typeof api.removeNode>, @Req() http: Request) {
    this.#requireCredential();
    const caller = getCaller(http);
    const { nodes } = await this.cluster.readNodes();
    checkRemovable(name, nodes);
    const body = await askAuthority(this.bus, expelNode, { name, tokenHash: requireTokenHash(caller) });
    caller.audit({ action: 'node.remove', object: name });
    const key = Buffer.from(createRandomKey(gossipKeyBytes)).toString('base64');
    const warnings = listRemainingAccess({ name, ...body }, nodes);
    if (body.role !== 'authority') warnings.push(...(await this.rotation.replace(key, name)));
    return { name, role: body.role, warnings, wasRemoved: body.wasRemoved };
  }

  /** Returns the key that signs the invitation. A token of a user is not enough, because every node with a store can create one. */
  async #permitServerInvitation({ tokenHash }: Caller, uses: number | 'any', expiresMs: number): Promise<string> {
    const servers = await readServers(this.common);
    if (tokenHash !== hashToken(loadTokens(this.common).rest!))
      throw new Fault('SCOPE_MISSING', 'an invitation for a server needs the token of the cluster', {
        hint: 'run the command on a server machine',
      });
    checkFreePlace(servers);
    if (uses !== 1 || expiresMs > serverInvitationMsMax)
      throw new Fault('REQUEST_INVALID', 'an invitation for a server has one use, and lasts at most an hour', {
        hint: 'omit --uses and --expires',
      });
    return servers.ca.key;
  }

  /** @throws Fault REQUEST_INVALID if a new node could sign in to the broker only with the token of the admin. */
  #checkBrokerPassword(): void {
    const { natsJwt, busToken } = this.#requireCredential();
    if ((natsJwt ?? busToken) !== undefined) return;
    const setting = this.common.DAS_MQTT_URL === undefined ? 'DAS_NATS_TOKEN' : 'DAS_MQTT_PASSWORD';
    throw new Fault('REQUEST_INVALID', 'no machine can join, because the password of the broker is the admin token', {
      hint: `give the broker another password, set ${setting} to it, and restart the cluster`,
    });
  }

  #requireCredential() {
    if (this.credential.current) return this.credential.current;
    throw new Fault('REQUEST_INVALID', 'this cluster has no authority, so machines cannot join it', {
      hint: 'run das down, and das up --bind ADDR with an address that the machines reach',
    });
  }
}
