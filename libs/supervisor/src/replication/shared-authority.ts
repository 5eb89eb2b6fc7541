import { join } from 'node:path';
import { listRevokedKeys, loadAuthority, revokeNatsKeys } from '@das/authority';
import type { Clock } from '@das/kernel';

interface Options {
  readonly home: string;
  readonly authorityFile: string;
  readonly natsUrl: string;
  readonly clock: Clock;
}

/** Keeps the revoked keys the same on all server machines, also on one that was away during a change. */
export class SharedAuthority {
  readonly #revoked = new Set<string>();

  constructor(private readonly options: Options) {}

  /** Remembers the revoked keys of this machine's NATS server, and returns their number. Call it before that server starts. */
  async readRevocations(): Promise<number> {
    const { home, authorityFile } = this.options;
    const stored = await listRevokedKeys(await loadAuthority(authorityFile), join(home, 'nats', 'accounts'));
    for (const key of stored) this.#revoked.add(key);
    return stored.length;
  }

  /** NATS servers keep the newest account, even if a machine has signed it without knowing all revocations. This adds the lost ones again. */
  async restoreRevocations(): Promise<void> {
    const { authorityFile, natsUrl, clock } = this.options;
    if ((await this.readRevocations()) < this.#revoked.size)
      await revokeNatsKeys(await loadAuthority(authorityFile), [...this.#revoked], { url: natsUrl }, clock.now());
  }
}
