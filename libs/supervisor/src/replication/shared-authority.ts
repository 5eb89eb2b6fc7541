import { join } from 'node:path';
import { listRevokedKeys, loadAuthority, revokeNatsKeys, saveAuthority } from '@das/authority';
import type { Clock } from '@das/kernel';
import type { EtcdView, ServerClient } from './server-client.js';

interface Options {
  readonly home: string;
  readonly authorityFile: string;
  readonly natsUrl: string;
  readonly clock: Clock;
}

/** Keeps the two changing parts of the authority the same on all server machines, also on one that was away during a change. */
export class SharedAuthority {
  #sessionKey: string | undefined;
  readonly #revoked = new Set<string>();

  constructor(private readonly options: Options) {}

  /** The removal of a control node replaces the session key in the file of one machine. etcd carries it to the others. */
  async shareSessionKey(client: ServerClient, view: EtcdView): Promise<void> {
    const { authorityFile } = this.options;
    const authority = await loadAuthority(authorityFile);
    const isChangedHere = this.#sessionKey !== undefined && authority.sessionKey !== this.#sessionKey;
    const sessionKey = isChangedHere ? authority.sessionKey : (view.sessionKey ?? authority.sessionKey);
    if (sessionKey !== view.sessionKey) await client.storeSessionKey(view, sessionKey);
    if (sessionKey !== authority.sessionKey) await saveAuthority(authorityFile, { ...authority, sessionKey });
    this.#sessionKey = sessionKey;
  }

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
