import { getErrorMessage } from '@das/kernel';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '@das/atomic-fs';
import type { Vote } from '../core/raft/types.js';
import { type Slot, encodeSlot, mayFollow, readSlots } from '../core/raft/vote-slots.js';
import type { VoteStore } from '../ports/vote-store.js';

/**
 * `save` failed, because the vote contradicts an earlier one or because the disk reported an error. After an error of the disk, the store
 * contains either the previous vote or the new one. The caller must not send the new vote to other nodes.
 */
export class VoteStoreError extends Error {
  override readonly name = 'VoteStoreError';
}

/**
 * Stores votes in a directory of this node. Each write replaces the older of two files, so a crash at any moment leaves at least one file
 * intact. The newest file that can be read contains the current vote.
 */
export class FileVoteStore implements VoteStore {
  #newest: Slot | 'empty' | 'corrupt' | undefined;

  constructor(private readonly dir: string) {}

  async load(): Promise<Vote | 'empty' | 'corrupt'> {
    this.#newest = readSlots(await Promise.all([0, 1].map((slot) => this.#read(slot))));
    return typeof this.#newest === 'string' ? this.#newest : this.#newest.vote;
  }

  async save(vote: Vote): Promise<void> {
    if (this.#newest === undefined) await this.load();
    const last = typeof this.#newest === 'object' ? this.#newest : undefined;
    if (last !== undefined && !mayFollow(last.vote, vote)) {
      throw new VoteStoreError(
        `round ${vote.round} cannot follow round ${last.vote.round}, which is stored in ${this.dir}`,
      );
    }
    const slot = { vote, n: (last?.n ?? 0) + 1 };
    await this.#write(slot);
    this.#newest = slot;
  }

  async #read(slot: number): Promise<string | undefined> {
    try {
      return await readFile(this.#getPath(slot), 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      // The file exists but cannot be read. `readSlots` treats an empty text as a corrupt file. It would treat undefined as a file that
      // does not exist.
      return '';
    }
  }

  async #write(slot: Slot): Promise<void> {
    const path = this.#getPath(slot.n % 2);
    try {
      await mkdir(this.dir, { recursive: true, mode: 0o700 });
      await replaceFile(path, encodeSlot(slot));
    } catch (error) {
      throw new VoteStoreError(`the vote cannot be stored in ${this.dir}: ${getErrorMessage(error)}`, { cause: error });
    }
  }

  #getPath(slot: number): string {
    return join(this.dir, `vote-${slot === 0 ? 'a' : 'b'}`);
  }
}
