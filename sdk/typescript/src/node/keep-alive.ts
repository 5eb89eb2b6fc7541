import type { Cancel } from '@das/kernel';

/** The timer never has to fire (ms). */
const neverMs = 2 ** 30;

/**
 * Keeps the program alive while a caller waits. The sockets, timers and child processes of the client never do that themselves, because an
 * idle pool has them too.
 */
export class KeepAlive {
  #holds = 0;
  #timer: NodeJS.Timeout | undefined;

  get isHeld(): boolean {
    return this.#holds > 0;
  }

  /** The returned function releases the hold. It is safe to call it again. */
  hold(): Cancel {
    // oxlint-disable-next-line no-restricted-globals -- The clock of the client does not keep the program alive.
    if (this.#holds++ === 0) this.#timer = setInterval(() => undefined, neverMs);
    let isReleased = false;
    return () => {
      if (!isReleased && --this.#holds === 0) clearInterval(this.#timer);
      isReleased = true;
    };
  }
}
