import type { Cancel } from '@das/kernel';

/** Notifies listeners when a connection is lost or restored. */
export class ConnectionListeners {
  connected = true;
  readonly #listeners = new Set<(connected: boolean) => void>();

  add(listener: (connected: boolean) => void): Cancel {
    // Wraps the listener in a new function. So the same listener can be added twice, and each addition can be cancelled separately.
    const notify = (connected: boolean): void => listener(connected);
    this.#listeners.add(notify);
    return () => void this.#listeners.delete(notify);
  }

  set(connected: boolean): void {
    if (this.connected === connected) return;
    this.connected = connected;
    for (const listener of [...this.#listeners]) listener(connected);
  }

  /** Marks the connection as closed by the caller. The listeners are removed and get no notification. */
  end(): void {
    this.#listeners.clear();
    this.connected = false;
  }
}
