import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import type { ClusterOptions } from './cluster-options.js';
import { type Component, Resource } from './lifecycle.js';
import { ensureKeyrings } from './home/gossip-keyring.js';
import { type HomeRecord, readHomeRecord, saveRefusal } from './home/home-record.js';
import { removeUnusedFolders } from './home/unused-folders.js';
import { removeSocketFolder } from './postgres/socket-folder.js';
import { type StoredToken, ensureToken } from './token.js';

/** Prepares the files of a claimed home for its servers and nodes, and removes those that only a running cluster needs. */
export class HomeSetup implements Component {
  /** The record from before this start. */
  record: HomeRecord = { restPorts: {} };
  #isConfirmed = false;
  #preparing: Promise<void> | undefined;
  readonly #token: Resource<StoredToken>;

  constructor(
    private readonly home: string,
    private readonly options: ClusterOptions,
  ) {
    this.#token = new Resource(
      () => ensureToken(home, options.token),
      (stored) => this.#isConfirmed || this.#restoreToken(stored),
    );
  }

  /** Empty for a joined node, which has a credential instead. */
  get token(): string {
    return this.#token.value?.token ?? '';
  }

  start(signal: AbortSignal): Promise<void> {
    return (this.#preparing = this.#prepare(signal));
  }

  async #prepare(signal: AbortSignal): Promise<void> {
    const { home, options } = this;
    if (!options.joined) await this.#token.start(signal);
    await removeUnusedFolders(home, options.nodes);
    this.record = await readHomeRecord(home);
    // A broker that runs elsewhere may already connect other nodes, from which the new ones request the keyring.
    if (options.natsUrl === undefined) await ensureKeyrings(home, options.nodes);
  }

  /** Records that the nodes are ready. So the token was right, and an earlier refusal is outdated. */
  async confirm(): Promise<void> {
    if (this.record.refusal && (this.options.joined ?? this.options.servers)) await saveRefusal(this.home, undefined);
    this.#isConfirmed = true;
  }

  async stop(): Promise<void> {
    // The home must not change after its release.
    await Promise.allSettled([this.#preparing]);
    if (this.options.databaseUrl === undefined) await removeSocketFolder(join(this.home, 'postgres'));
    await rm(join(this.home, 'pids'), { recursive: true, force: true });
    await this.#token.stop();
  }

  #restoreToken({ restore }: StoredToken): Promise<void> {
    return restore().catch((thrown: unknown) =>
      this.options.note?.(`the previous token cannot be restored: ${getErrorMessage(thrown)}`),
    );
  }
}
