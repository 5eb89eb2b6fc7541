/** Limits the size of a step's output. After the first piece that does not fit, all output is dropped. */
export class OutputLimit {
  #bytes = 0;
  #over = false;

  constructor(
    private readonly bytesMax: number | undefined,
    /** Called once, when some output does not fit. */
    private readonly onReached: () => void,
  ) {}

  get over(): boolean {
    return this.#over;
  }

  /** Returns whether all `bytes` are accepted. */
  accept(bytes: number): boolean {
    if (this.bytesMax === undefined) return true;
    if (this.#over) return false;
    if (this.#bytes + bytes <= this.bytesMax) {
      this.#bytes += bytes;
      return true;
    }
    this.#over = true;
    this.onReached();
    return false;
  }
}
