import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { Rest } from '../../support/rest.js';
import type { Network } from './network.js';

/** Starts a program on a host. The test communicates with it over an IPC channel. The program exits when that channel closes. */
export function onHost(
  network: Network,
  host: string,
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  log: number | 'ignore' = 'ignore',
): ChildProcess {
  const [file = '', ...args] = network.on(host, command);
  return spawn(file, args, { env, stdio: ['ignore', log, log, 'ipc'] });
}

/** Resolves with the first wanted message of a child process. @throws Error if the process exits first. */
export async function firstWord<T>(
  child: ChildProcess,
  what: string,
  isWanted: (message: T) => boolean = () => true,
): Promise<T> {
  const ended = once(child, 'exit').then(([code, signal]) => {
    throw new Error(`${what} exited (${String(code ?? signal)})`);
  });
  const heard = new Promise<T>((resolve) => child.on('message', (message: T) => isWanted(message) && resolve(message)));
  return Promise.race([heard, ended]);
}

/** Closes the IPC channel of a program, which then exits. Resolves when it has exited. */
export async function stopProgram(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  if (child.connected) child.disconnect();
  await exited;
}

interface Reply {
  readonly id: number;
  readonly status?: number;
  readonly body?: string;
  readonly error?: string;
}

/** Timeout of a request (ms). It is necessary because a node without a connection does not respond. */
const requestMs = 5_000;

/** Sends requests to nodes from a host of the network. The test cannot send them itself, because it is outside of the network. */
export class User {
  #lastId = 0;
  readonly #waiting = new Map<number, (reply: Reply) => void>();

  constructor(private readonly child: ChildProcess) {
    child.on('message', (reply: Reply) => {
      this.#waiting.get(reply.id)?.(reply);
      this.#waiting.delete(reply.id);
    });
  }

  /** Returns a client of the node at this address. */
  rest(url: string, token: string, timeoutMs = requestMs): Rest {
    return new Rest(url, token, (address, init) => this.#send(address, init, timeoutMs));
  }

  #send(url: string, init: RequestInit, timeoutMs: number): Promise<Response> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, ({ status, body, error }) => {
        if (error === undefined) resolve(new Response(body, { status: status ?? 0 }));
        else reject(new Error(`${url}: ${error}`));
      });
      this.child.send({ id, url, init, timeoutMs });
    });
  }

  close(): Promise<void> {
    return stopProgram(this.child);
  }
}
