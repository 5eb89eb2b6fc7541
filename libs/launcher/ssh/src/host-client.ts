import type { Socket } from 'node:net';
import type { Clock } from '@das/kernel';
import { StartError, waitUntil } from '@das/platform/basics';
import {
  type HostView,
  type Prompt,
  type Reply,
  type Request,
  dialControl,
  exchangeLines,
  replySchema,
} from './control-socket.js';

/** The supervisor opens its socket just after the cluster is ready (ms). */
const listenWithinMs = 60_000;

/** The parts of a command that react to the supervisor. */
export interface Listeners {
  /** Returns the answer of the person, or undefined if there is none. The signal withdraws the prompt. Never rejects. */
  readonly ask?: ((prompt: Prompt, signal: AbortSignal) => Promise<string | undefined>) | undefined;
  readonly onHosts?: (hosts: readonly HostView[], before: readonly HostView[] | undefined) => void;
}

/** One request of a command to the supervisor of its home. Prompts of ssh arrive until it is closed. */
export class HostClient {
  hosts: readonly HostView[] | undefined;
  removal: Extract<Reply, { kind: 'removed' }> | undefined;
  hasAsked = false;
  #failure: Error | undefined;
  readonly #waiters: Array<() => void> = [];
  #asking: Promise<unknown> = Promise.resolve();
  readonly #prompts = new Map<number, AbortController>();
  readonly #send: (request: Request) => void;

  private constructor(
    private readonly socket: Socket,
    private readonly listeners: Listeners,
  ) {
    this.#send = exchangeLines(socket, replySchema, (reply) => this.#receive(reply));
    socket.once('close', () => {
      for (const prompt of this.#prompts.values()) prompt.abort();
      this.#receive({ kind: 'error', message: 'the cluster has stopped' });
    });
  }

  /** Sends the request. @throws StartError if no supervisor listens. */
  static async open(
    home: string,
    request: Request,
    listeners: Listeners,
    clock: Clock,
    withinMs = listenWithinMs,
  ): Promise<HostClient> {
    const socket = await waitUntil(() => dialControl(home), { clock, withinMs });
    if (!socket)
      throw new StartError(`the cluster in ${home} cannot connect to hosts`, {
        hint: 'run `das down`, and repeat the command',
      });
    const client = new HostClient(socket, listeners);
    client.#send(request);
    return client;
  }

  get isAsking(): boolean {
    return this.#prompts.size > 0;
  }

  /** Resolves with the first value of `look` that is not undefined. @throws Error from the supervisor. */
  async waitFor<T>(look: (client: this) => T | undefined): Promise<T> {
    for (;;) {
      const found = look(this);
      if (found !== undefined) return found;
      if (this.#failure) throw this.#failure;
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    }
  }

  /** Withdraws the open prompts, and resolves when the terminal is restored. The hosts stay connected. */
  async close(): Promise<void> {
    for (const prompt of this.#prompts.values()) prompt.abort();
    this.socket.destroy();
    await this.#asking;
  }

  #wake(): void {
    for (const resume of this.#waiters.splice(0)) resume();
  }

  #receive(reply: Reply): void {
    if (reply.kind === 'hosts') this.listeners.onHosts?.(reply.hosts, this.hosts);
    if (reply.kind === 'hosts') this.hosts = reply.hosts;
    if (reply.kind === 'removed') this.removal = reply;
    if (reply.kind === 'error') this.#failure ??= new Error(reply.message);
    if (reply.kind === 'withdrawn') this.#prompts.get(reply.id)?.abort();
    if (reply.kind === 'prompt') this.#ask(reply);
    this.#wake();
  }

  /** The terminal shows one prompt at a time. */
  #ask(prompt: Prompt): void {
    const withdrawal = new AbortController();
    this.hasAsked = true;
    this.#prompts.set(prompt.id, withdrawal);
    this.#asking = this.#asking.then(async () => {
      const text = withdrawal.signal.aborted ? undefined : await this.listeners.ask?.(prompt, withdrawal.signal);
      this.#prompts.delete(prompt.id);
      this.#send({ kind: 'answer', id: prompt.id, text });
      this.#wake();
    });
  }
}
