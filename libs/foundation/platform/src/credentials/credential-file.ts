import { readFileSync, unwatchFile, watchFile } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type NodeCredential, nodeCredentialSchema } from '@das/contracts';
import { replaceFile } from '@das/atomic-fs';
import { type Cancel, type Clock, getErrorMessage, toIsoString, tryOr } from '@das/kernel';
import type { CommonConfig } from '../common-config.js';
import { ConfigError } from '../config.js';
import { CredentialError, StartError } from '../start-error.js';

/** Interval at which the file is checked (ms). Polling also works for mounted files, which send no events. */
const checkEveryMs = 1_000;

/** The next step for a node whose credential is not valid. */
export const joinAgainHint = 'run `das node invite` in the cluster, and then the printed `das join` on this machine';

/** The next step for a node whose credential has expired. */
export const renewHint = '`das join` renews it';

/** Returns the path of the node's credential, or undefined without an authority. */
export const getCredentialPath = (
  config: Pick<CommonConfig, 'DAS_CREDENTIAL_FILE' | 'DAS_AUTHORITY' | 'DAS_HOME' | 'DAS_NODE'>,
): string | undefined =>
  config.DAS_CREDENTIAL_FILE ??
  (config.DAS_AUTHORITY === undefined ? undefined : join(config.DAS_HOME, 'credentials', `${config.DAS_NODE}.json`));

/** Reads a credential. @throws ConfigError if the file is unreadable or damaged. The message never quotes the file. */
export function readCredential(path: string): NodeCredential {
  let reason = `${path} is damaged`;
  try {
    return nodeCredentialSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    if (error instanceof Error && 'errno' in error) reason = `cannot be read: ${getErrorMessage(error)}`;
  }
  const message = `${reason}; ${joinAgainHint}`;
  throw new ConfigError([{ variable: 'DAS_CREDENTIAL_FILE', message }]);
}

/** Writes a credential atomically with mode 0600, and creates its folder. */
export async function writeCredential(path: string, credential: NodeCredential): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await replaceFile(path, `${JSON.stringify(credential, undefined, 2)}\n`);
}

/** The credential of this node. It follows its file, so all processes of a node notice a renewal. Every module can inject it. */
export class CredentialFile {
  #current: NodeCredential | undefined;
  readonly #listeners = new Set<(credential: NodeCredential) => void>();

  /** Without a path, the node has no credential. @throws ConfigError if the file is unreadable or damaged. */
  constructor(readonly path?: string) {
    if (path === undefined) return;
    this.#current = readCredential(path);
    watchFile(path, { interval: checkEveryMs, persistent: false }, this.reload);
  }

  /** Undefined without an authority. */
  get current(): NodeCredential | undefined {
    return this.#current;
  }

  /** Calls the listener after each change. */
  onChange(listener: (credential: NodeCredential) => void): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Reads the file now. If it is missing or damaged, the last credential stays, because it is valid until it expires. */
  readonly reload = (): void => {
    const { path } = this;
    const fresh = path === undefined ? undefined : tryOr(() => readCredential(path), undefined);
    if (fresh === undefined || JSON.stringify(fresh) === JSON.stringify(this.#current)) return;
    this.#current = fresh;
    for (const listener of this.#listeners) listener(fresh);
  };

  close(): void {
    if (this.path !== undefined) unwatchFile(this.path, this.reload);
  }
}

/** Checks that a node can start with its credential. `now`: ms since 1970. @throws StartError if it has expired or has another name. */
export function checkCredential({ current }: CredentialFile, node: string, now: number): void {
  if (current === undefined) return;
  if (current.name !== node)
    throw new StartError(`the credential belongs to the node ${current.name}, not to ${node}`, {
      hint: `use the name ${current.name}, or ${joinAgainHint}`,
    });
  if (current.expiresAt <= now) throw createExpiredError(current);
}

const createExpiredError = ({ name, expiresAt }: NodeCredential): CredentialError =>
  new CredentialError(`the credential of ${name} expired at ${toIsoString(expiresAt)}`, { hint: renewHint });

/** Calls the listener each second while the credential is expired. A node with the authority renews its own, even after that. */
export function watchExpiry(file: CredentialFile, clock: Clock, listener: (error: CredentialError) => void): Cancel {
  if (file.current === undefined || file.current.role === 'authority') return () => undefined;
  return clock.callEvery(checkEveryMs, () => {
    if (file.current && file.current.expiresAt <= clock.now()) listener(createExpiredError(file.current));
  });
}
