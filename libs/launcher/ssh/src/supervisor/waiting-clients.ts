import type { Clock } from '@das/kernel';
import { waitUntil } from '@das/platform/basics';
import type { Prompt, Reply } from '../control-socket.js';

/** The command that has started the cluster connects a moment later, and so may the next command of a script (ms). */
const arrivalMs = 2_000;

/** A command that waits on the control socket. */
interface WaitingClient {
  /** The hosts that concern it. */
  readonly names: ReadonlySet<string>;
  readonly canAsk: boolean;
  readonly send: (reply: Reply) => void;
}

/** The waiting commands. They show the prompts of ssh, because the supervisor has no terminal. */
export class WaitingClients {
  readonly #all = new Set<WaitingClient>();
  readonly #open = new Map<number, { readonly waitingClient: WaitingClient; resolve(text?: string): void }>();
  #lastId = 0;

  constructor(private readonly clock: Clock) {}

  /** Returns the function that removes the command. Its open prompts stay without an answer. */
  add(waitingClient: WaitingClient): () => void {
    this.#all.add(waitingClient);
    return () => {
      this.#all.delete(waitingClient);
      for (const prompt of this.#open.values()) if (prompt.waitingClient === waitingClient) prompt.resolve();
    };
  }

  /** Asks the newest command that the host concerns. Returns undefined if there is no answer. */
  async ask(host: string, question: Pick<Prompt, 'text' | 'style'>, signal: AbortSignal): Promise<string | undefined> {
    const list = (): WaitingClient[] => [...this.#all].filter(({ names }) => names.has(host));
    await waitUntil(async () => list().length > 0, { clock: this.clock, withinMs: arrivalMs });
    const waitingClient = list().findLast(({ canAsk }) => canAsk);
    if (waitingClient === undefined || signal.aborted) return undefined;
    const id = (this.#lastId += 1);
    signal.addEventListener('abort', () => waitingClient.send({ kind: 'withdrawn', id }));
    waitingClient.send({ kind: 'prompt', id, host, ...question });
    return new Promise<string | undefined>((resolve) => this.#open.set(id, { waitingClient, resolve })).finally(() =>
      this.#open.delete(id),
    );
  }

  answer(id: number, text: string | undefined): void {
    this.#open.get(id)?.resolve(text);
  }
}
