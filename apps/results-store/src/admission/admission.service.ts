import { join } from 'node:path';
import {
  Fault,
  type JoinRequest,
  type ReplyOf,
  type RequestOf,
  checkFit,
  type expelNode,
  invitedRoleSchema,
  type issueCredential,
  nodeAdmitted,
  type renewCredential,
  reportEveryMs,
  type revokeTokenKey,
} from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import {
  BUS,
  CLOCK,
  CommonSettings,
  CredentialFile,
  LOGGER,
  type Logger,
  hashToken,
  readNatsOptions,
} from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { SessionsRepository } from '../access/sessions.repository.js';
import { TokensRepository } from '../access/tokens.repository.js';
import { NodesRepository } from '../nodes/nodes.repository.js';
import { keepPermissions } from './keep-permissions.js';

/** A key is revoked one round after the end of its node, whose executor needs up to 12 s to stop (ms). */
const roundMs = 15_000;
/** A temporary node that is silent for this time was killed (ms). */
const silentMs = 10 * reportEveryMs;

interface RetirementPorts {
  readonly bus: Pick<ServiceBus, 'connected'>;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'warn'>;
  readonly nodes: Pick<NodesRepository, 'retireNodes'>;
  revoke(this: void, keys: readonly string[]): Promise<unknown>;
}

/** Removes the temporary nodes that have ended, and revokes their keys, until the result is called. */
export function startRetirement({ bus, clock, log, nodes, revoke }: RetirementPorts): Cancel {
  let keys: string[] = [];
  let running: Promise<void> | undefined;
  // Silence counts only while the nodes could report. Otherwise an outage of the cluster would remove all of them.
  let healthyMs = 0;
  async function runRound(): Promise<void> {
    try {
      if (keys.length > 0) await revoke(keys);
      ({ keys } = await nodes.retireNodes({ revoked: keys, ...(healthyMs >= silentMs && { silentMs }) }));
      healthyMs = bus.connected ? healthyMs + roundMs : 0;
    } catch (error) {
      if (healthyMs > 0)
        log.warn({}, `temporary nodes that end keep their credential for now: ${getErrorMessage(error)}`);
      healthyMs = 0;
    }
  }
  return clock.callEvery(roundMs, () => {
    running ??= runRound().finally(() => (running = undefined));
  });
}

/** Registers this node, and admits, renews and removes others. Only a node with DAS_AUTHORITY has this service. */
@Injectable()
export class AdmissionService implements OnApplicationBootstrap, OnModuleDestroy {
  #stopRetirement: Cancel | undefined;
  #stopPermitting: Cancel | undefined;

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly nodes: NodesRepository,
    private readonly tokens: TokensRepository,
    private readonly sessions: SessionsRepository,
    private readonly settings: CommonSettings,
    private readonly credential: CredentialFile,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    const { toNatsKey } = await import('@das/authority');
    const natsKey = toNatsKey(this.credential.current!.natsSeed);
    await this.nodes.registerNode({ name: this.settings.DAS_NODE, role: 'authority', natsKey });
    const { bus, clock, log, nodes, settings } = this;
    const revoke = (keys: readonly string[]) => this.#revoke(keys, settings.DAS_CREDENTIAL_LIFETIME_MS);
    this.#stopRetirement = startRetirement({ bus, clock, log, nodes, revoke });
    if (this.credential.current?.natsJwt !== undefined)
      this.#stopPermitting = keepPermissions({ bus, log, addPermissions: () => this.#addPermissions() });
  }

  onModuleDestroy(): void {
    this.#stopRetirement?.();
    this.#stopPermitting?.();
  }

  async #addPermissions(): Promise<boolean> {
    const { addNatsPermissions, loadAuthority } = await import('@das/authority');
    const authority = await loadAuthority(this.settings.DAS_AUTHORITY!);
    const server = readNatsOptions(this.settings, this.credential);
    return this.nodes.changeAccountAlone(() => addNatsPermissions(authority, server, this.clock.now()));
  }

  async admit(request: JoinRequest): Promise<ReplyOf<typeof issueCredential>> {
    const { name, natsKey, permit, certificateRequest } = request;
    const admission = { name, natsKey, permit, hash: hashToken(request.invitation) };
    const role = invitedRoleSchema.parse((await this.nodes.admitNode({ ...admission, isDryRun: true })).role);
    this.#checkRole(role);
    if (permit.isReserved === true && role !== 'worker')
      throw new Fault('REQUEST_INVALID', 'only a worker can be reserved, because a control node sees all jobs', {
        field: 'permit.isReserved',
      });
    checkFit(request, this.clock.now());
    const { issueNodeCredential, loadAuthority } = await import('@das/authority');
    const issued = await issueNodeCredential(
      await loadAuthority(this.settings.DAS_AUTHORITY!),
      { name, role, natsKey, certificateRequest },
      this.#createTerms(),
    );
    // NATS identifies a sender by its name. So a temporary node that has just ended could speak for its successor.
    const { keys } = await this.nodes.retireNodes({ revoked: [], name });
    if (keys.length > 0) await this.#revoke(keys, this.settings.DAS_CREDENTIAL_LIFETIME_MS);
    // Only a request that gets its credential uses up the invitation.
    await this.nodes.admitNode(admission);
    this.bus.publish(nodeAdmitted, { node: name, isReserved: permit.isReserved === true });
    return { ...issued, role };
  }

  async renew(request: RequestOf<typeof renewCredential>): Promise<ReplyOf<typeof renewCredential>> {
    const { loadAuthority, readRevokedKeys, renewNodeCredential } = await import('@das/authority');
    const { node } = await this.nodes.findNode({ name: request.node });
    // A backup from before a removal brings the row back.
    const revoked = await readRevokedKeys(join(this.settings.DAS_HOME, 'nats'));
    const known = node && revoked.includes(node.natsKey) ? undefined : node;
    const renewed = await renewNodeCredential(
      await loadAuthority(this.settings.DAS_AUTHORITY!),
      request,
      known,
      this.#createTerms(),
    );
    // Only a request with a valid signature learns the role.
    this.#checkRole(known?.role);
    return renewed;
  }

  /** An invitation or a node can come from a start of this cluster with `--bind`. */
  #checkRole(role: string | undefined): void {
    if (role === 'worker' || this.settings.DAS_LOOPBACK !== 'true') return;
    throw new Fault('REQUEST_INVALID', 'a loopback cluster admits only workers', {
      hint: 'in the cluster, run das node invite without --role; or run das down, and das up --bind ADDR',
    });
  }

  #createTerms() {
    const lifetimeMs = this.settings.DAS_CREDENTIAL_LIFETIME_MS;
    return { now: this.clock.now(), lifetimeMs, like: this.credential.current! };
  }

  async expel(request: RequestOf<typeof expelNode>): Promise<ReplyOf<typeof expelNode>> {
    const { role, revokedKeys, wasRemoved } = await this.nodes.removeNode(request);
    const isRevoked = await this.#revoke(revokedKeys);
    // A control node has seen the sessions of its browsers.
    if (role !== 'worker') await this.sessions.endSessions({ hash: 'all' });
    return { role, isRevoked, wasRemoved };
  }

  /** Ends the access of a revoked token to the broker. */
  async revokeTokenKey({ id }: RequestOf<typeof revokeTokenKey>): Promise<ReplyOf<typeof revokeTokenKey>> {
    const { token } = await this.tokens.findToken({ id });
    if (token?.state === 'revoked' && token.natsKey !== undefined) await this.#revoke([token.natsKey]);
    return {};
  }

  /** Returns false if the broker does not know the keys, because it has a shared password. */
  async #revoke(keys: readonly string[], forMs?: number): Promise<boolean> {
    if (this.credential.current?.natsJwt === undefined) return false;
    const { loadAuthority, recordRevokedKeys, revokeNatsKeys } = await import('@das/authority');
    const server = readNatsOptions(this.settings, this.credential);
    // Neither step waits for the other, so the access ends even if the disk is full. The record has only revocations without an end.
    const authority = await loadAuthority(this.settings.DAS_AUTHORITY!);
    await Promise.all([
      recordRevokedKeys(join(this.settings.DAS_HOME, 'nats'), forMs === undefined ? keys : []),
      this.nodes.changeAccountAlone(() => revokeNatsKeys(authority, keys, server, this.clock.now(), forMs)),
    ]);
    return true;
  }
}
