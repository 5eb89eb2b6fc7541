import { repository } from '../support/harness.js';
import { originalPeer } from './original.mjs';
import { ourPeer } from './peer.mjs';

/** The command line of a gossip member with `libs/cluster/memberlist`. */
export const ours = ourPeer(repository);

/** Returns the command line of a gossip member with HashiCorp's memberlist. The first call compiles the program if necessary. */
export const original = (): Promise<string[]> => originalPeer(repository);

/** Timeout for compiling the Go program (ms). Without a cache, this takes half a minute on a small machine. */
export const compileMs = 300_000;

export const base64 = (text: string): string => Buffer.from(text).toString('base64');
export const text = (data: string | null | undefined): string => Buffer.from(data ?? '', 'base64').toString();

/** The encryption modes for the tests: no encryption, and the default encryption of Serf. */
export const modes = [
  { mode: 'plain', key: undefined },
  { mode: 'encrypted with a key of 32 bytes', key: '8c'.repeat(16) + '1f'.repeat(16) },
] as const;
