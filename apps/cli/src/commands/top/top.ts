import { type Context, createContext } from '../../context.js';
import type { Terminal } from '../../process-io.js';
import { type Size, type TopView, formatTop, renderTop } from './layout.js';
import { watchCluster } from './watch-cluster.js';

/** `das top`: shows nodes and jobs until q or Ctrl-C. Without a terminal, prints them once. */
export async function showTop(context: Context): Promise<void> {
  const { screen } = context.io;
  const ended = new AbortController();
  // The first request is sent before the screen opens, so that an error of this request is printed as usual.
  const first = (await watchCluster(await context.createClient(), ended.signal).next()).value;
  ended.abort();
  if (first === undefined) return;
  const printOnce = () => context.print(first, formatTop(first));
  await context.printEither({
    text: screen ? () => showUntilQuit(context, screen, first) : printOnce,
    json: printOnce,
  });
}

async function showUntilQuit({ io, options }: Context, terminal: Terminal, first: TopView): Promise<void> {
  const ended = new AbortController();
  const quit = (): void => ended.abort();
  let view = first;
  let note = '';
  const draw = (): void => screen.draw(renderTop(view, screen.size, note));
  const screen = new Screen(terminal, quit, draw);
  const stopListening = io.onInterrupt(quit);
  // Notes of the client, for example about a node that does not respond, appear on the screen.
  const showNote = (text: string): void => {
    note = text;
    draw();
  };
  try {
    draw();
    const client = await createContext({ ...io, err: showNote }, options).createClient();
    await client.learn(ended.signal);
    for await (const newest of watchCluster(client, ended.signal)) {
      view = newest;
      note = '';
      draw();
    }
  } finally {
    stopListening();
    screen.close();
  }
}

// Control sequences of xterm, which all common terminals support or ignore. `enter` selects the alternate screen buffer, so that `leave`
// shows the previous content of the terminal again. `enter` also turns off line wrapping, so that a long line cannot shift the lines below
// it.
const enter = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const leave = '\u001b[?7h\u001b[?25h\u001b[?1049l';
/** After this control sequence, the terminal does not redraw its content. */
const beginUpdate = '\u001b[?2026h';
/** Lets the terminal redraw its content again. */
const endUpdate = '\u001b[?2026l';
const cursorHome = '\u001b[H';
const clearLine = '\u001b[K';
const clearBelow = '\u001b[J';

const ctrlC = '\u0003';

/** A full-screen view in the terminal. Reads key presses in raw mode. `close` restores the previous content and mode of the terminal. */
class Screen {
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
    this.terminal.output.write(`${beginUpdate}${cursorHome}${text}${clearBelow}${endUpdate}`);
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
