import {
  type BodyOf,
  Fault,
  type JoinReply,
  type JoinRequest,
  type RequestOf,
  api,
  bootstrapGossipFrom,
  createToken,
  expelNode,
  issueCredential,
  sessionKeyChanged,
} from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { HandlesAnnouncement, type ServiceBus } from '@das/messaging';
import {
  BUS,
  CommonSettings,
  CredentialFile,
  LOGGER,
  type Logger,
  NODE_ID,
  createRandomKey,
  generateToken,
  hashToken,
  writeAudit,
  writeCredential,
} from '@das/platform';
import { computePin } from '@das/platform/basics';
import { Controller, Inject, Req } from '@nestjs/common';
import type { Request } from 'express';
import { Serves } from '../operations/serves.js';
import { GossipKeyRotation } from './gossip-key-rotation.js';

const authorityMs = 10_000;
const gossipKeyBytes = 32;

/** Passes requests to join and to remove nodes to a node with the authority. */
@Controller()
export class JoiningController {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly credential: CredentialFile,
    private readonly common: CommonSettings,
    private readonly rotation: GossipKeyRotation,
  ) {}

  @Serves(api.inviteNode)
  async invite({ role: wanted, uses, expiresMs }: RequestOf<typeof api.inviteNode>, @Req() http: Request) {
    const { ca, natsJwt } = this.#requireCredential();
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
    const { id, text, hash } = generateToken();
    const limits = { validMs: expiresMs, usesLeft: uses === 'any' ? undefined : uses, nodeRole: role };
    const stored = {
      proof: getProof(http),
      id,
      hash,
      user: 'invitation',
      scopes: ['join'] as const,
      note: '',
      ...limits,
    };
    const { token } = (await this.bus.request(createToken, stored)).body;
    writeAudit(
      this.log,
      { user: token.createdBy, address: http.ip },
      { action: 'node.invite', object: id, detail: limits },
    );
    return { id, invitation: `${text}.${computePin(ca)}`, role, expiresAt: token.expiresAt };
  }

  @Serves(api.joinNode)
  async join(request: JoinRequest, @Req() http: Request): Promise<JoinReply> {
    this.#requireCredential();
    const { body: credential } = await askAuthority(
      this.bus.request(issueCredential, request, { timeoutMs: authorityMs }),
    );
    const actor = { tokenId: request.invitation.split('_')[1], address: http.ip };
    writeAudit(this.log, actor, { action: 'node.join', object: request.name, detail: { role: credential.role } });
    const { body } = await this.bus.request(bootstrapGossipFrom, { node: this.node }, { node: this.node });
    const gossip = { label: body.label, edition: body.edition, keys: body.keys };
    return { credential, brokerUrl: this.common.DAS_MQTT_URL ?? this.common.DAS_NATS_URL, gossip };
  }

  /** Revokes the credential first, so that the node cannot request the new gossip key. */
  @Serves(api.removeNode)
  async remove({ node: name }: RequestOf<typeof api.removeNode>, @Req() http: Request) {
    this.#requireCredential();
    const { body } = await askAuthority(
      this.bus.request(expelNode, { name, proof: getProof(http) }, { timeoutMs: authorityMs }),
    );
    writeAudit(this.log, { address: http.ip }, { action: 'node.remove', object: name });
    const key = Buffer.from(createRandomKey(gossipKeyBytes)).toString('base64');
    const warnings = await this.rotation.replace(key, name);
    if (!body.isRevoked)
      warnings.push(`${name} still has the password of the broker; change it, and let the other machines join again`);
    return { name, role: body.role, warnings };
  }

  @HandlesAnnouncement(sessionKeyChanged)
  async onSessionKey({ sessionKey }: BodyOf<typeof sessionKeyChanged>): Promise<void> {
    const { path, current, reload } = this.credential;
    if (path !== undefined && current !== undefined)
      await writeCredential(path, { ...current, sessionKey }).then(reload);
  }

  #requireCredential() {
    if (this.credential.current) return this.credential.current;
    throw new Fault('REQUEST_INVALID', 'this cluster is private, so machines cannot join it', {
      hint: 'run das down, and das up --bind ADDR with an address that the machines reach',
    });
  }
}

/** Returns the proof of the caller's token, which the store checks. A session has none. */
const getProof = ({ headers }: Request): string => hashToken(headers.authorization?.replace(/^Bearer +/i, '') ?? '');

/** @throws Fault AUTHORITY_UNAVAILABLE if no node with the authority replies; the fault of that node. */
const askAuthority = <T>(request: Promise<T>): Promise<T> =>
  request.catch((thrown: unknown) => {
    if (!(thrown instanceof Fault) || !['SERVICE_UNAVAILABLE', 'REQUEST_TIMEOUT'].includes(thrown.code)) throw thrown;
    throw new Fault('AUTHORITY_UNAVAILABLE', 'no node with the authority of the cluster replies', {
      hint: 'run das up on the first machine, and repeat the command',
    });
  });
