import { createHash } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import { Fault, type KeyAction, type KeyChange, type KeysView, type Member, gossipKeys } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { BUS, LOGGER, type Logger } from '@das/platform';
import type { ServiceBus } from '@das/messaging';
import { Cluster } from './cluster.js';
import { checkKeyChange } from './gossip-key-rules.js';

type NodeKeys = KeysView['nodes'][number];

/** Timeout for the reply of a node, in milliseconds. A node that does not reply in time counts as unreachable. */
const askMs = 3_000;
/** Maximum number of nodes that are asked at the same time. */
const askedMax = 64;
const keySizes: ReadonlySet<number> = new Set([16, 24, 32]);
const fingerprintPattern = /^[0-9a-f]{8}$/;

/**
 * Changes the gossip encryption keys of the whole cluster. A key rotation has three steps: install the new key, use it, and remove the old
 * key. Each step is sent to all available members, and the result of each member is returned.
 */
@Injectable()
export class GossipKeyRotation {
  #turn: Promise<unknown> = Promise.resolve();

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly cluster: Cluster,
  ) {}

  /**
   * Returns the fingerprints of the keys of each member.
   * @throws Fault if the membership service of this node does not reply.
   */
  async list(): Promise<KeysView> {
    return toKeysView(await this.ask('list', undefined));
  }

  /**
   * Performs one step of a key rotation on all available members. Several requests to this node are performed one after another.
   * @throws Fault REQUEST_INVALID; GOSSIP_KEY_NOT_INSTALLED or GOSSIP_KEY_IN_USE, before anything has changed.
   */
  change(change: KeyChange): Promise<KeysView> {
    const done = this.#turn.then(() => this.perform(change));
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /**
   * Makes `key` the only key of all available members except `removed`. A member that misses this adopts the key when it returns.
   * Returns a warning for each member that keeps an old key.
   */
  replace(key: string, removed: string): Promise<string[]> {
    const done = this.#turn.then(async () => {
      const fingerprint = toFingerprint('install', key);
      await this.ask('install', key, removed);
      let nodes = await this.ask('use', fingerprint, removed);
      const known = new Set(nodes.flatMap(({ keys }) => keys.map((one) => one.fingerprint)));
      for (const old of known) if (old !== fingerprint) nodes = await this.ask('remove', old, removed);
      return nodes
        .filter(({ keys }) => keys.length !== 1 || keys[0]?.fingerprint !== fingerprint)
        .map(
          ({ node, reason }) =>
            `${node} keeps an old gossip key (${reason ?? 'refused'}); see das cluster rotate-keys gossip list`,
        );
    });
    this.#turn = done.catch(() => undefined);
    return done;
  }

  private async perform(change: KeyChange): Promise<KeysView> {
    const { action, key, foreign } = change;
    const fingerprint = toFingerprint(action, key);
    if (action !== 'install') checkKeyChange(change, fingerprint, await this.ask('list', undefined));
    const nodes = await this.ask(action, key);
    this.log.info({ action, fingerprint }, `gossip key ${fingerprint}: ${action} requested on ${nodes.length} nodes`);
    return toKeysView(nodes, foreign === 'changed');
  }

  private async ask(action: KeyAction, key: string | undefined, except?: string): Promise<NodeKeys[]> {
    const present = (await this.cluster.readMembers()).filter(
      ({ node, state }) => node !== except && (state === 'alive' || state === 'suspect'),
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

const toKeysView = (nodes: NodeKeys[], foreignChanged = false): KeysView => ({
  complete: nodes.every(
    ({ outcome }) => outcome === 'done' || outcome === 'unchanged' || (outcome === 'foreign' && foreignChanged),
  ),
  nodes,
});

/**
 * Returns the fingerprint of a key.
 * @throws Fault REQUEST_INVALID. Its message never contains the key.
 */
function toFingerprint(action: KeyAction, key: string): string {
  if (action !== 'install' && fingerprintPattern.test(key)) return key;
  const bytes = Buffer.from(key, 'base64');
  if (keySizes.has(bytes.length) && bytes.toString('base64') === key)
    return createHash('sha256').update(bytes).digest('hex').slice(0, 8);
  throw new Fault('REQUEST_INVALID', 'key: not a valid gossip key', {
    field: 'key',
    expected: `base64 of 16, 24 or 32 bytes${action === 'install' ? '' : ', or the fingerprint of an installed key'}`,
    hint: 'run das cluster rotate-keys gossip generate to create a key',
  });
}
