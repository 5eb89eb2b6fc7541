import { execFile } from 'node:child_process';
import { readdir, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  type HomeRecord,
  type StoredToken,
  ensureKeyrings,
  ensureToken,
  readHomeRecord,
  saveRefusal,
} from '@das/cluster-home';
import { getErrorMessage } from '@das/kernel';
import { removeSocketFolder } from '@das/embedded-servers';
import type { ClusterOptions } from './cluster-options.js';
import { type Component, Resource } from './lifecycle.js';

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

/** Folders in `<home>` that contain one folder for each node. A node's folder can be deleted when the cluster no longer has that node. */
const disposable = ['code', 'scratch'];

/**
 * Removes from `home` the folders of nodes that the cluster no longer has: cached code, scratch files, and empty spools. A spool that is
 * not empty is kept, because it can contain output that is not committed yet.
 * Call it only while no node of the cluster is running. Folders that cannot be removed are ignored.
 */
export async function removeUnusedFolders(home: string, nodes: readonly string[]): Promise<void> {
  const findUnused = async (kind: string): Promise<string[]> => {
    const entries = await readdir(join(home, kind), { withFileTypes: true }).catch(() => []);
    return entries.filter((entry) => entry.isDirectory() && !nodes.includes(entry.name)).map(({ name }) => name);
  };
  for (const kind of disposable)
    for (const node of await findUnused(kind))
      // A script can nest folders deeper than Node.js can delete them.
      await promisify(execFile)('rm', ['-rf', '--', join(home, kind, node)]).catch(() => undefined);
  for (const node of await findUnused('spool')) await rmdir(join(home, 'spool', node)).catch(() => undefined);
}
