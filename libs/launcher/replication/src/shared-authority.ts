import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { listRevokedKeys, loadAuthority, recordRevokedKeys, revokeNatsKeys } from '@das/authority';
import type { Clock } from '@das/kernel';

interface Options {
  readonly home: string;
  readonly authorityFile: string;
  readonly natsUrl: string;
  readonly clock: Clock;
}

/** Keeps the revoked keys the same on all server machines, also on one that was away during a change. */
export class SharedAuthority {
  /** The content of the files when they last agreed. A check of their signatures takes 20 ms, so only changed files are checked. */
  #agreed: string | undefined;

  constructor(private readonly options: Options) {}

  /** NATS servers keep the newest account, even if a machine has signed it without knowing all revocations. This adds the lost ones again. */
  async restoreRevocations(): Promise<void> {
    const { home, authorityFile, natsUrl, clock } = this.options;
    const files = await this.#readFiles().catch(() => undefined);
    if (files !== undefined && files === this.#agreed) return;
    const authority = await loadAuthority(authorityFile);
    const stored = await listRevokedKeys(authority, join(home, 'nats', 'accounts'));
    const recorded = await recordRevokedKeys(join(home, 'nats'), stored);
    if (stored.length < recorded.length) await revokeNatsKeys(authority, recorded, { url: natsUrl }, clock.now());
    else this.#agreed = files;
  }

  async #readFiles(): Promise<string> {
    const { home, authorityFile } = this.options;
    const accounts = join(home, 'nats', 'accounts');
    const files = [authorityFile, ...(await readdir(accounts)).map((name) => join(accounts, name))];
    const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
    return JSON.stringify([texts, await readdir(join(home, 'nats', 'revoked'))]);
  }
}
