/* The settings of a copy contain variables, so they are encrypted from the file service to the node. The relay and the bus cannot read them. */
import { type KeyObject, createPublicKey, diffieHellman, generateKeyPairSync } from 'node:crypto';
import { type CopySettings, type FileReply, copySettingsSchema } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { SecretBox } from '@das/platform/basics';
import { RefusalError } from './refusal.js';

type SealedSettings = Pick<Extract<FileReply, { answer: 'describe' }>, 'publicKey' | 'sealed'>;

/** The key of a node for one request `describe`. */
export interface SettingsKey {
  readonly publicKey: string;
  /** @throws Error if the reply is for another key, was changed, or has invalid settings. */
  open(reply: SealedSettings): CopySettings;
}

function createKeyPair(): { readonly publicKey: string; readonly privateKey: KeyObject } {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  return { publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'), privateKey };
}

/** Returns undefined if the key of the other side is invalid. */
function agreeOnBox(privateKey: KeyObject, otherKey: string): SecretBox | undefined {
  try {
    const publicKey = createPublicKey({ key: Buffer.from(otherKey, 'base64'), type: 'spki', format: 'der' });
    return new SecretBox(diffieHellman({ privateKey, publicKey }).toString('base64'));
  } catch {
    return undefined;
  }
}

const toOwner = (nodeKey: string, serviceKey: string): string => `copy settings ${nodeKey} ${serviceKey}`;

/** Encrypts settings for the public key of a node. @throws RefusalError if that key is invalid. */
export function sealSettings(settings: CopySettings, nodeKey: string): SealedSettings {
  const { publicKey, privateKey } = createKeyPair();
  const box = agreeOnBox(privateKey, nodeKey);
  if (box === undefined)
    throw new RefusalError({ kind: 'unsupported', detail: 'runs on a node that has sent an invalid key' });
  return { publicKey, sealed: box.seal(toOwner(nodeKey, publicKey), JSON.stringify(settings)) };
}

/** Draws the key with which a node asks for the settings of a copy. */
export function createSettingsKey(): SettingsKey {
  const { publicKey, privateKey } = createKeyPair();
  return {
    publicKey,
    open(reply) {
      const text = agreeOnBox(privateKey, reply.publicKey)?.open(toOwner(publicKey, reply.publicKey), reply.sealed);
      const settings = text === undefined ? undefined : parseSettings(text);
      if (settings === undefined)
        throw new Error('the settings from the file service are damaged, or meant for another node');
      return settings;
    },
  };
}

/** The message of an error could quote the text, which contains secrets. */
function parseSettings(text: string): CopySettings | undefined {
  return tryOr(() => copySettingsSchema.parse(JSON.parse(text)), undefined);
}
