import { createHash } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import {
  Fault,
  type KeyAction,
  type KeyChange,
  type KeysView,
  type Member,
  gossipKeys,
  isAvailable,
} from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { BUS, LOGGER, type Logger } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import { ClusterService } from './cluster.service.js';

type NodeKeys = KeysView['nodes'][number];

/** Timeout for the reply of a node, in milliseconds. A node that does not reply in time counts as unreachable. */
const askMs = 3_000;
/** Maximum number of nodes that are asked at the same time. */
const askedMax = 64;
const keySizes: ReadonlySet<number> = new Set([16, 24, 32]);

/**
 * Changes the gossip encryption keys of the whole cluster. A key rotation has three steps: install the new key, use it, and remove the old
 * key. Each step is sent to all available members, and the result of each member is returned.
 */
@Injectable()
export class GossipKeyRotationService {
  #turn: Promise<unknown> = Promise.resolve();

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly cluster: ClusterService,
  ) {}

  /**
   * Returns the fingerprints of the keys of each member.
   * @throws Fault if the membership service of this node does not reply.
   */
  async list(): Promise<KeysView> {
    return toKeysView(await this.ask('list', undefined));
  }

  /**
   * Replaces the key of all members. If a node cannot install it, none uses it, and the reply names that node. The request can be repeated.
   * @throws Fault REQUEST_INVALID, before anything has changed.
   */
  async change({ key }: KeyChange): Promise<KeysView> {
    return toKeysView(await this.rotate(key));
  }

  /**
   * Like {@link change}, for all members except `removed`. It also leaves members behind, because the old key must not stay in use. They
   * adopt the key when they return. Returns a warning for each of them.
   */
  async replace(key: string, removed: string): Promise<string[]> {
    const fingerprint = toFingerprint(key);
    return (await this.rotate(key, removed))
      .filter(({ keys }) => keys.length !== 1 || keys[0]?.fingerprint !== fingerprint)
      .map(
        ({ node, reason }) =>
          `${node} keeps an old gossip key (${reason ?? 'refused'}); see das cluster rotate-keys gossip --list`,
      );
  }

  /** Several requests to this node take turns. */
  private rotate(key: string, except?: string): Promise<NodeKeys[]> {
    const fingerprint = toFingerprint(key);
    const done = this.#turn.then(async () => {
      const installed = await this.ask('install', key, except);
      const lacksKey = ({ outcome }: NodeKeys): boolean => outcome !== 'foreign' && !hasSucceeded(outcome);
      if (except === undefined && installed.some(lacksKey)) return installed;
      let nodes = await this.ask('use', fingerprint, except);
      const known = new Set(nodes.flatMap(({ keys }) => keys.map((one) => one.fingerprint)));
      for (const old of known) if (old !== fingerprint) nodes = await this.ask('remove', old, except);
      this.log.info({ fingerprint }, `gossip key ${fingerprint} replaces the keys of ${nodes.length} members`);
      return nodes;
    });
    this.#turn = done.catch(() => undefined);
    return done;
  }

  private async ask(action: KeyAction, key: string | undefined, except?: string): Promise<NodeKeys[]> {
    const present = (await this.cluster.readMembers()).filter(
      (member) => isAvailable(member) && member.node !== except,
    );
    const answers: NodeKeys[] = [];
    for (let at = 0; at < present.length; at += askedMax)
      answers.push(
        ...(await Promise.all(present.slice(at, at + askedMax).map((one) => this.askNode(one, action, key)))),
      );
    return answers.sort((one, other) => (one.node < other.node ? -1 : 1));
  }

  private async askNode({ node, version }: Member, action: KeyAction, key: string | undefined): Promise<NodeKeys> {
    if (version === undefined)
      return {
        node,
        outcome: 'foreign',
        reason: 'this member is not a DAS node; change its keys with its own tools',
        keys: [],
      };
    try {
      const request = key === undefined ? { action } : { action, key };
      const { body } = await this.bus.request(gossipKeys, request, { node, timeoutMs: askMs });
      return { node, ...body };
    } catch (error) {
      return { node, outcome: 'unreachable', reason: getErrorMessage(error), keys: [] };
    }
  }
}

const hasSucceeded = (outcome: NodeKeys['outcome']): boolean => outcome === 'done' || outcome === 'unchanged';

const toKeysView = (nodes: NodeKeys[]): KeysView => ({
  complete: nodes.every(({ outcome }) => hasSucceeded(outcome)),
  nodes,
});

/**
 * Returns the fingerprint of a key.
 * @throws Fault REQUEST_INVALID. Its message never contains the key.
 */
function toFingerprint(key: string): string {
  const bytes = Buffer.from(key, 'base64');
  if (keySizes.has(bytes.length) && bytes.toString('base64') === key)
    return createHash('sha256').update(bytes).digest('hex').slice(0, 8);
  throw new Fault('REQUEST_INVALID', 'key: not a valid gossip key', {
    field: 'key',
    expected: 'base64 of 16, 24 or 32 bytes',
    hint: 'create one with `openssl rand -base64 32`',
  });
}
