import type { Cipher } from './cipher.js';
import { type EncryptionVersion, getEncryptionOverhead } from './encryption.js';
import type { Keyring } from './keyring.js';
import { type LabelPolicy, getLabelOverhead } from './label.js';

/** Defines how a node encodes packets and streams, and which packets and streams it accepts. */
export interface Wire extends LabelPolicy {
  readonly cipher: Cipher;
  /** The encryption keys. Encryption is enabled as soon as the keyring contains a key. */
  readonly keyring: Keyring;
  /** Whether to reject unencrypted messages if there is a key. Use false only while you add encryption to a running cluster. */
  readonly verifyIncoming: boolean;
  /** Whether to encrypt sent messages if there is a key. Use false only while you add encryption to a running cluster. */
  readonly verifyOutgoing: boolean;
  readonly encryptionVersion: EncryptionVersion;
  readonly compression: boolean;
}

/** Returns the key that encrypts sent messages, or undefined if they are sent without encryption. */
export function getSendingKey(wire: Wire): Uint8Array | undefined {
  return wire.verifyOutgoing ? wire.keyring.primary : undefined;
}

/**
 * Returns how many bytes of a datagram to reserve for the label and the encryption. If there is a key, reserves the bytes for the
 * encryption even if `verifyOutgoing` is false, as HashiCorp memberlist does for gossip.
 */
export function calculateWireOverhead(wire: Wire): number {
  const sealed = wire.keyring.primary === undefined ? 0 : getEncryptionOverhead(wire.encryptionVersion);
  return getLabelOverhead(wire.label) + sealed;
}

/** The reason why a message from the network was dropped: a code for metrics, and details for the log. */
export interface WireFault {
  readonly code:
    | 'empty'
    | 'label'
    | 'decrypt'
    | 'plaintext'
    | 'checksum'
    | 'malformed'
    | 'unknownType'
    | 'tooLarge'
    | 'remote'
    | 'truncated';
  readonly detail: string;
}
