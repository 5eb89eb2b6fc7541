import { full } from '../faults/work.js';
import { repository } from '../harness.js';
import { missingNetwork, missingOriginal, originalPeer } from './original.mjs';
import { ourPeer } from './peer.mjs';

/** Whether the tests fail if HashiCorp's programs are missing. By default, the tests are skipped. */
const required = process.env['DAS_REQUIRE_INTEROP'] === '1';

type Describe = (name: string, tests: () => void) => void;

const printedReasons = new Set<string>();

function skipTests(reason: string, programs = 'HashiCorp memberlist and Serf'): Describe {
  if (!printedReasons.has(reason)) process.stdout.write(`the tests with ${programs} are skipped: ${reason}\n`);
  printedReasons.add(reason);
  return describe.skip;
}

function failing(reason: string): Describe {
  return (name) =>
    describe(name, () => {
      it('has all required programs', () => {
        throw new Error(reason);
      });
    });
}

/**
 * Returns the function that defines the tests. If no program is missing, this is `describe`. Otherwise, the function skips the tests and
 * prints a message. With `DAS_REQUIRE_INTEROP=1`, it makes the tests fail instead.
 */
export function unless(missing: string | undefined, programs?: string): Describe {
  if (missing === undefined) return describe;
  return required ? failing(missing) : skipTests(missing, programs);
}

/** Like `describe`, for the few tests with HashiCorp's programs that `npm test -- --ci` runs. */
export const withOriginalInCi = unless(missingOriginal());

/** Like `describe`, for tests that need Serf, and Go with HashiCorp's memberlist. They are slow, so only the full tests include them. */
export const withOriginal = full ? withOriginalInCi : describe.skip;

function requireNetwork(): Describe {
  if (process.getuid?.() !== 0) return skipTests('a separate network requires root');
  return unless(missingOriginal() ?? missingNetwork());
}

/** Like {@link withOriginal}, for tests that also need a separate network. Only root can create such a network. */
export const withOriginalAndNetwork = full ? requireNetwork() : describe.skip;

/** The command line of a gossip member with `libs/memberlist`. */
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
