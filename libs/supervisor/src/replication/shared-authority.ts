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
  constructor(private readonly options: Options) {}

  /** NATS servers keep the newest account, even if a machine has signed it without knowing all revocations. This adds the lost ones again. */
  async restoreRevocations(): Promise<void> {
    const { home, authorityFile, natsUrl, clock } = this.options;
    const authority = await loadAuthority(authorityFile);
    const stored = await listRevokedKeys(authority, join(home, 'nats', 'accounts'));
    const recorded = await recordRevokedKeys(join(home, 'nats'), stored);
    if (stored.length < recorded.length) await revokeNatsKeys(authority, recorded, { url: natsUrl }, clock.now());
  }
}
