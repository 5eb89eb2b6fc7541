import { once } from 'node:events';
import { mkdir, rm } from 'node:fs/promises';
import { type Socket, createServer } from 'node:net';
import { join } from 'node:path';
import { type Clock, getErrorMessage } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import { waitUntil } from '@das/supervisor';
import {
  type Prompt,
  type Reply,
  type Request,
  exchangeLines,
  getSshFolder,
  openSocketPath,
  requestSchema,
} from '../control-socket.js';
import type { Host, Surroundings } from './host.js';
import { type HostRecords, readHostRecords } from './host-records.js';
import { Hosts } from './hosts.js';
import { Logins } from './logins.js';
import { Uploads } from './uploads.js';

/** The cluster whose supervisor connects to hosts. */
export interface HostsOptions extends Pick<Surroundings, 'client' | 'clock' | 'openTunnel'> {
  readonly home: string;
  readonly env: Env;
  /** Whether the saved hosts connect at the start. Otherwise they connect with the first job. */
  readonly connectsSaved: boolean;
  /** Writes a line to the log of the supervisor. */
  readonly log: (line: string) => void;
}

/** One connection to the control socket. */
interface Session {
  readonly socket: Socket;
  readonly send: (reply: Reply) => void;
  /** Aborts when the connection closes. */
  readonly signal: AbortSignal;
}

/** Serves the commands of a home that need hosts, until the signal. Then stops the nodes of all hosts. @throws Error if it cannot start. */
export async function serveHosts(options: HostsOptions, stop: AbortSignal): Promise<void> {
  const { home } = options;
  await mkdir(getSshFolder(home), { recursive: true, mode: 0o700 });
  const service = new HostService(options, await readHostRecords(home), stop);
  const place = openSocketPath(home);
  const server = createServer((socket) => service.accept(socket));
  try {
    await rm(place.path, { force: true });
    await once(server.listen(place.path), 'listening');
    service.hosts
      .resume(options.env, options.connectsSaved)
      .catch((thrown: unknown) => stop.aborted || options.log(`the hosts did not connect: ${getErrorMessage(thrown)}`));
    if (!stop.aborted) await once(stop, 'abort');
  } finally {
    server.close();
    await service.stop().finally(() => place.close());
  }
}

class HostService {
  readonly hosts: Hosts;
  readonly #attendants: Attendants;
  readonly #logins: Logins;
  readonly #sockets = new Set<Socket>();
  readonly #listeners = new Set<(host: Host) => void>();

  constructor(
    options: HostsOptions,
    records: HostRecords,
    private readonly stopped: AbortSignal,
  ) {
    const { home, clock } = options;
    const folder = getSshFolder(home);
    const attendants = (this.#attendants = new Attendants(clock));
    this.#logins = new Logins({ cluster: records.cluster, folder, clock, ask: attendants.ask.bind(attendants) });
    const onChange = (host: Host): void => {
      const { name, state, obstacle, step } = host.view;
      if (state !== 'off') options.log(`host ${name}: ${[state, step ?? obstacle?.cause].filter(Boolean).join(': ')}`);
      for (const listener of this.#listeners) listener(host);
    };
    const uploads = new Uploads(join(folder, 'uploads'), stopped);
    this.hosts = new Hosts(home, records, { ...options, logins: this.#logins, uploads, onChange });
  }

  accept(socket: Socket): void {
    const closed = new AbortController();
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy()).once('close', () => (this.#sockets.delete(socket), closed.abort()));
    const send = exchangeLines(socket, requestSchema, (request) => {
      this.#handle(request, { socket, send, signal: closed.signal }).catch((thrown: unknown) =>
        send({ kind: 'error', message: getErrorMessage(thrown) }),
      );
    });
  }

  async stop(): Promise<void> {
    // ssh must end first. It would take the end of its prompt for an empty password.
    await Promise.all(this.hosts.all.map((host) => host.stop()));
    for (const socket of this.#sockets) socket.destroy();
  }

  async #handle(request: Request, session: Session): Promise<void> {
    const { send, socket, signal } = session;
    if (this.stopped.aborted && request.kind !== 'ask') throw new Error('the cluster is stopping');
    if (request.kind === 'connect') return this.#connect(request, session);
    if (request.kind === 'remove') return this.#remove(request, session);
    if (request.kind === 'answer') return this.#attendants.answer(request.id, request.text);
    if (request.kind === 'list') return send({ kind: 'hosts', hosts: this.hosts.all.map(({ view }) => view) });
    const text = await this.#logins.answer(request.ticket, { text: request.text, style: request.style }, signal);
    if (text !== undefined) send({ kind: 'answer', text });
    socket.end();
  }

  async #connect(request: Extract<Request, { kind: 'connect' }>, session: Session): Promise<void> {
    const wishes = this.hosts.select(request);
    this.#attend([...wishes.keys()], request.caller.canAsk, session);
    const notes = await Promise.all([...wishes].map(([host, wish]) => host.connect(wish, request.caller)));
    const sendHosts = (): void => {
      const hosts = [...wishes.keys()].map(({ view }, at) => ({
        ...view,
        warnings: [...view.warnings, ...notes[at]!],
      }));
      session.send({ kind: 'hosts', hosts });
    };
    const listener = (host: Host): void => void (wishes.has(host) && sendHosts());
    if (!session.signal.aborted) this.#listeners.add(listener);
    session.signal.addEventListener('abort', () => this.#listeners.delete(listener));
    sendHosts();
  }

  async #remove({ name, caller }: Extract<Request, { kind: 'remove' }>, session: Session): Promise<void> {
    const host = this.hosts.find(name);
    if (host === undefined) throw new Error(`there is no host ${name}`);
    this.#attend([host], caller.canAsk, session);
    const warnings = await host.remove(caller.env, AbortSignal.any([session.signal, this.stopped]));
    await this.hosts.forget(host);
    session.send({ kind: 'removed', warnings, hasFiles: host.record.hasFiles === true });
  }

  #attend(hosts: readonly Host[], canAsk: boolean, { send, signal }: Session): void {
    const names = new Set(hosts.map(({ record }) => record.name));
    signal.addEventListener('abort', this.#attendants.add({ names, canAsk, send }));
  }
}

/** The command that has started the cluster connects a moment later, and so may the next command of a script (ms). */
const arrivalMs = 2_000;

/** A command that waits on the control socket. */
export interface Attendant {
  /** The hosts that concern it. */
  readonly names: ReadonlySet<string>;
  readonly canAsk: boolean;
  readonly send: (reply: Reply) => void;
}

/** The waiting commands. They show the prompts of ssh, because the supervisor has no terminal. */
class Attendants {
  readonly #all = new Set<Attendant>();
  readonly #open = new Map<number, { readonly attendant: Attendant; resolve(text?: string): void }>();
  #lastId = 0;

  constructor(private readonly clock: Clock) {}

  /** Returns the function that removes the command. Its open prompts stay without an answer. */
  add(attendant: Attendant): () => void {
    this.#all.add(attendant);
    return () => {
      this.#all.delete(attendant);
      for (const prompt of this.#open.values()) if (prompt.attendant === attendant) prompt.resolve();
    };
  }

  /** Asks the newest command that the host concerns. Returns undefined if there is no answer. */
  async ask(host: string, question: Pick<Prompt, 'text' | 'style'>, signal: AbortSignal): Promise<string | undefined> {
    const list = (): Attendant[] => [...this.#all].filter(({ names }) => names.has(host));
    await waitUntil(async () => list().length > 0, { clock: this.clock, withinMs: arrivalMs });
    const attendant = list().findLast(({ canAsk }) => canAsk);
    if (attendant === undefined || signal.aborted) return undefined;
    const id = (this.#lastId += 1);
    signal.addEventListener('abort', () => attendant.send({ kind: 'withdrawn', id }));
    attendant.send({ kind: 'prompt', id, host, ...question });
    return new Promise<string | undefined>((resolve) => this.#open.set(id, { attendant, resolve })).finally(() =>
      this.#open.delete(id),
    );
  }

  answer(id: number, text: string | undefined): void {
    this.#open.get(id)?.resolve(text);
  }
}
