import type { Terminal } from '../../process-io.js';
import type { Size } from './layout.js';

// Control sequences of xterm, which all common terminals support or ignore. `enter` selects the alternate screen buffer, so that `leave`
// shows the previous content of the terminal again. `enter` also turns off line wrapping, so that a long line cannot shift the lines below
// it.
const enter = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const leave = '\u001b[?7h\u001b[?25h\u001b[?1049l';
/** Between these two control sequences, the terminal does not redraw its content. */
const [beginUpdate, endUpdate] = ['\u001b[?2026h', '\u001b[?2026l'];
const [toStart, clearLine, clearBelow] = ['\u001b[H', '\u001b[K', '\u001b[J'];

const ctrlC = '\u0003';

/** A full-screen view in the terminal. Reads key presses in raw mode. `close` restores the previous content and mode of the terminal. */
export class Screen {
  readonly #onData = (data: Buffer | string): void => {
    const keys = data.toString();
    if (/^[qQ]/.test(keys) || keys.includes(ctrlC)) this.onQuit();
  };

  /** `onQuit` is called for q and Ctrl-C. In raw mode, Ctrl-C arrives as a character instead of a signal. */
  constructor(
    private readonly terminal: Terminal,
    private readonly onQuit: () => void,
    private readonly onResize: () => void,
  ) {
    const { input, output } = terminal;
    output.write(enter);
    input.setRawMode(true);
    input.on('data', this.#onData);
    input.resume();
    output.on('resize', this.onResize);
  }

  get size(): Size {
    return { columns: this.terminal.output.columns || 80, rows: this.terminal.output.rows || 24 };
  }

  /** Writes the new lines over the old ones. If the screen were cleared first, it would flicker. */
  draw(lines: readonly string[]): void {
    const text = lines.map((line) => `${line}${clearLine}`).join('\r\n');
    this.terminal.output.write(`${beginUpdate}${toStart}${text}${clearBelow}${endUpdate}`);
  }

  close(): void {
    const { input, output } = this.terminal;
    output.off('resize', this.onResize);
    input.off('data', this.#onData);
    input.setRawMode(false);
    input.pause();
    output.write(leave);
  }
}
