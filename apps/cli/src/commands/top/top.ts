import { type Context, createContext } from '../../context.js';
import type { Terminal } from '../../process-io.js';
import { type TopView, formatTop, renderTop } from './layout.js';
import { Screen } from './screen.js';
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
  let [view, note] = [first, ''];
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
      [view, note] = [newest, ''];
      draw();
    }
  } finally {
    stopListening();
    screen.close();
  }
}
