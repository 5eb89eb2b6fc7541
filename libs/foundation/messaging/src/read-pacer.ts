/** Number of bytes that a connection reads before the rest of the process gets a turn. They contain about a hundred small messages. */
const turnBytes = 64 * 1024;

/**
 * Keeps a flooded connection from blocking its process. Node.js reads up to 2 MB from a socket before it runs a timer or reads another
 * socket. Thousands of messages would then delay the heartbeats of a leader for seconds. With pauses, they wait in the broker instead.
 */
export class ReadPacer {
  #bytes = 0;

  /** Counts received bytes. Returns true if the connection must pause until the next turn of the event loop. */
  mustPauseAfter(bytes: number): boolean {
    this.#bytes += bytes;
    if (this.#bytes < turnBytes) return false;
    this.#bytes = 0;
    return true;
  }
}
