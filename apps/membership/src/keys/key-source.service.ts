import { scrypt } from 'node:crypto';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { bootstrapGossip } from '@das/contracts';
import { formatIp, parseIp } from '@das/memberlist';
import type { ServiceBus } from '@das/messaging';
import { BUS, CommonSettings, StartError, loadTokens } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { MembershipSettings } from '../config.js';
import { membershipLimits } from '../limits.js';
import type { KeyRing } from '../core/key-ring.js';
import { isKeyText, toKeyText } from './key-text.js';
import { KeyringFile } from './keyring-file.js';
import { GossipNotesService } from '../gossip-notes.service.js';

const derive = promisify(scrypt) as (password: string, salt: string, bytes: number) => Promise<Buffer>;
/** Salt for the derivation of the gossip key from the cluster token. All nodes must use the same salt to derive the same key. */
const purpose = 'das-node gossip key 1';
const keyBytes = 32;
/** Matches loopback addresses in the format of memberlist, which writes IPv4-mapped addresses as IPv4. */
const loopback = /^(127\.|(0:){7}1$)/;
const none: KeyRing = { revision: 0, keys: [] };

/** Finds the gossip keys with which this node starts. */
@Injectable()
export class KeySourceService {
  /** The file with the keys of this node. */
  readonly file: KeyringFile;

  constructor(
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly common: CommonSettings,
    private readonly settings: MembershipSettings,
    private readonly notes: GossipNotesService,
  ) {
    const named = settings.DAS_GOSSIP_KEYRING_FILE;
    const automatic = join(common.DAS_HOME, 'gossip', `${common.DAS_NODE}.keyring`);
    this.file = new KeyringFile(named ?? automatic, named !== undefined);
  }

  /**
   * Returns the keys to start with, the primary key first. An empty list disables encryption. The sources are, in this order:
   * 1. the keyring file;
   * 2. any other node of the cluster;
   * 3. the cluster token, from which all nodes derive the same key.
   * Keys from another node or the token are stored in the file. `bind`: the IP address that gossip listens on.
   * @throws ConfigError if the keyring file is invalid; StartError if the configured keyring file does not exist, or if there is no key and
   * other machines can reach `bind`
   */
  async find(bind: string): Promise<KeyRing> {
    const isLocal = loopback.test(formatIp(parseIp(bind) ?? new Uint8Array(4)));
    const stored = await this.file.read();
    if (stored !== undefined) return stored;
    if (this.file.named) throw createKeyringMissingError(this.file.path);
    const found = (await this.#requestFromCluster()) ?? (await deriveFromToken(this.common));
    if (found !== undefined) {
      await this.file.write(found);
      return found;
    }
    if (!isLocal) throw createUnencryptedError(bind);
    this.notes.note(
      'plaintext',
      'gossip is not encrypted: there is no keyring file and no cluster token to derive a key from',
    );
    return none;
  }

  async #requestFromCluster(): Promise<KeyRing | undefined> {
    const options = { timeoutMs: membershipLimits.bootstrapTimeoutMs };
    try {
      const { body } = await this.bus.request(bootstrapGossip, { node: this.common.DAS_NODE }, options);
      const { revision, keys, label } = body;
      const fits = label === this.settings.DAS_GOSSIP_LABEL && keys.length > 0 && keys.every(isKeyText);
      return fits ? { revision, keys: keys.slice(0, membershipLimits.keysMax) } : undefined;
    } catch {
      // No other node is running yet.
      return undefined;
    }
  }
}

async function deriveFromToken(common: CommonSettings): Promise<KeyRing | undefined> {
  const { rest, nats } = loadTokens(common);
  const token = rest ?? nats;
  if (token === undefined) return undefined;
  return { revision: 0, keys: [toKeyText(await derive(token, purpose, keyBytes))] };
}

const createKeyringMissingError = (path: string): StartError =>
  new StartError(`the keyring file ${path} does not exist`, {
    hint: 'create a key with `openssl rand -base64 32` and store it as {"revision": 1, "keys": [KEY]} with mode 600, or unset DAS_GOSSIP_KEYRING_FILE to create a keyring automatically',
  });

const createUnencryptedError = (bind: string): StartError =>
  new StartError(
    `gossip on ${bind} would not be encrypted: there is no keyring file and no cluster token to derive a key from`,
    { hint: 'set DAS_TOKEN_FILE to the token of the cluster' },
  );
