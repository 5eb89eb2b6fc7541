import { parseIp } from './core/address.js';
import { Keyring } from './core/codec/keyring.js';
import { encodeText } from './core/codec/utf8.js';
import type { Wire } from './core/codec/wire.js';
import type { Cipher } from './core/codec/cipher.js';
import { type Config, findConfigProblems, lanConfig } from './core/config.js';
import { limits } from './core/limits.js';
import { MemberlistError } from './errors.js';

/** Options of a node: the protocol configuration (defaults: LAN) and its environment. Only the name is required. */
export interface MemberlistOptions extends Partial<Config> {
  readonly name: string;
  /** Address to listen on. @default '0.0.0.0' */
  readonly bindAddr?: string;
  /** IP address that is announced to other nodes. @default the bound address */
  readonly advertiseAddr?: string;
  /** Port that is announced to other nodes, together with {@link advertiseAddr}. */
  readonly advertisePort?: number;
  /** Primary AES key (16, 24 or 32 bytes). It encrypts sent messages. @default none: no encryption */
  readonly secretKey?: Uint8Array;
  /** Additional keys for decryption. If there is no {@link secretKey}, the first of these keys is the primary key. */
  readonly keys?: readonly Uint8Array[];
  /** Reject unencrypted messages if there are keys. @default true */
  readonly verifyIncoming?: boolean;
  /** Encrypt outgoing messages if there are keys. @default true */
  readonly verifyOutgoing?: boolean;
  /** Compress sent messages, like HashiCorp memberlist. @default true */
  readonly compression?: boolean;
  /** Separates clusters on one network; at most 255 bytes. memberlist before 0.3 does not support labels. @default '' */
  readonly label?: string;
  /** Accept only messages without a label. Set this option if a proxy checks and removes the labels. @default false */
  readonly skipInboundLabelCheck?: boolean;
}

/**
 * Converts the options to the configuration of the protocol.
 * @throws MemberlistError CONFIG_INVALID with all problems
 */
export function resolveOptions(options: MemberlistOptions, cipher: Cipher): { config: Config; wire: Wire } {
  const defined = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  const config: Config = { ...lanConfig, name: options.name, ...defined };
  const label = encodeText(options.label ?? '');
  const keys = options.keys ?? [];
  const keyring = Keyring.create(keys, options.secretKey?.length ? options.secretKey : keys[0]);
  const problems = findConfigProblems(config);
  problems.push(...findAddressProblems(options));
  if (label.length > limits.labelBytesMax) problems.push(`label: at most ${limits.labelBytesMax} bytes`);
  if (!(keyring instanceof Keyring)) problems.push('secretKey and keys: expected 16, 24 or 32 bytes each');
  if (problems.length > 0 || !(keyring instanceof Keyring)) {
    throw new MemberlistError('CONFIG_INVALID', `invalid configuration: ${problems.join('; ')}`);
  }
  const wire: Wire = {
    label,
    cipher,
    keyring,
    skipInboundLabelCheck: options.skipInboundLabelCheck ?? false,
    verifyIncoming: options.verifyIncoming ?? true,
    verifyOutgoing: options.verifyOutgoing ?? true,
    encryptionVersion: config.protocolVersion === 1 ? 0 : 1,
    compression: options.compression ?? true,
  };
  return { config, wire };
}

function findAddressProblems({ bindAddr, advertiseAddr, advertisePort }: MemberlistOptions): string[] {
  const addresses = Object.entries({ bindAddr, advertiseAddr });
  const wrong = addresses.filter(([, text]) => text !== undefined && parseIp(text) === undefined);
  const problems = wrong.map(([key, text]) => `${key}: not an IP address: ${JSON.stringify(text)}`);
  if (advertisePort !== undefined && !(advertisePort >= 1 && advertisePort <= 65_535)) {
    problems.push(`advertisePort is ${advertisePort}: expected 1 to 65535`);
  }
  return problems;
}
