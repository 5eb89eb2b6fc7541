/** Moves the cursor to the start of its line, and clears that line. */
const eraseLine = '\r\x1b[K';
/** Columns that stay free, so that the echo of Ctrl-C does not begin another line. */
const marginColumns = 3;

interface Surface {
  readonly write: (text: string) => unknown;
  /** Undefined if standard error is no terminal. */
  readonly columns?: number | undefined;
}

/** Keeps one line of progress below everything else that appears on standard error, or at the same place. */
export class StatusLine {
  #text: string | undefined;
  #isShown = false;
  /** The last output has no line end, so the status would overwrite it. */
  #isInLine = false;

  constructor(private readonly surface: Surface) {}

  /** Replaces the text. Undefined removes the line. */
  set(text: string | undefined): void {
    this.#text = text;
    if (text === undefined) this.#hide();
    else this.#show();
  }

  /** Lets `write` print `data` above the status. It must have printed when it returns, as it has on a terminal. */
  printAbove(data: string | Uint8Array, write: () => void): void {
    if (data.length === 0) return write();
    this.#hide();
    write();
    this.#isInLine = data.at(-1) !== (typeof data === 'string' ? '\n' : 0x0a);
    this.#show();
  }

  /** Prints a message on a line of its own. */
  printLine(line: string): void {
    const text = `${this.#isInLine ? '\n' : ''}${line}\n`;
    this.printAbove(text, () => this.surface.write(text));
  }

  #show(): void {
    if (this.#text === undefined || this.#isInLine) return;
    // A terminal without a size reports 0 columns.
    const width = (this.surface.columns || Infinity) - marginColumns;
    this.surface.write(eraseLine + this.#text.slice(0, width));
    this.#isShown = true;
  }

  #hide(): void {
    if (this.#isShown) this.surface.write(eraseLine);
    this.#isShown = false;
  }
}
