import { once } from 'node:events';
import { mkdir, realpath, rm } from 'node:fs/promises';
import { type Socket, createServer } from 'node:net';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import {
  type Reply,
  type Request,
  exchangeLines,
  getSshFolder,
  openSocketPath,
  requestSchema,
} from '../control-socket.js';
import { WaitingClients } from './waiting-clients.js';
import type { Host, HostDependencies } from './host.js';
import { type HostRecords, readHostRecords } from './host-records.js';
import { Hosts } from './hosts.js';
import { Logins } from './logins.js';
import { Uploads } from './uploads.js';

/** The cluster whose supervisor connects to hosts. */
export interface HostsOptions extends Pick<HostDependencies, 'client' | 'clock' | 'openTunnel'> {
  readonly home: string;
  readonly env: Env;
  /** Whether the saved hosts connect at the start. Otherwise they connect with the first job. */
  readonly connectsSaved: boolean;
  /** During the stop, the running items of the hosts may finish until this signal. */
  readonly interrupt: AbortSignal;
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
  const masters = join(getSshFolder(home), 'masters');
  await rm(masters, { recursive: true, force: true });
  await mkdir(masters, { recursive: true, mode: 0o700 });
  const records = await readHostRecords(home);
  const self = await realpath('/proc/self');
  const place = openSocketPath(home);
  // Other processes reach the short path by the ID of this one.
  const masterFolder = join(place.path, '../masters').replace('/proc/self', self);
  const service = new HostService({ ...options, masterFolder }, records, stop);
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
    await service.stop(options.interrupt).finally(() => place.close());
  }
}

class HostService {
  readonly hosts: Hosts;
  readonly #waitingClients: WaitingClients;
  readonly #logins: Logins;
  readonly #sockets = new Set<Socket>();
  readonly #listeners = new Set<(host: Host) => void>();

  constructor(
    options: HostsOptions & { readonly masterFolder: string },
    records: HostRecords,
    private readonly stopped: AbortSignal,
  ) {
    const { home, clock, masterFolder } = options;
    const folder = getSshFolder(home);
    const waitingClients = (this.#waitingClients = new WaitingClients(clock));
    const ask = waitingClients.ask.bind(waitingClients);
    this.#logins = new Logins({ cluster: records.cluster, folder, masterFolder, clock, ask });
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

  async stop(interrupt: AbortSignal): Promise<void> {
    // ssh must end first. It would take the end of its prompt for an empty password.
    await Promise.all(this.hosts.all.map((host) => host.stop(interrupt)));
    for (const socket of this.#sockets) socket.destroy();
  }

  async #handle(request: Request, session: Session): Promise<void> {
    const { send, socket, signal } = session;
    if (this.stopped.aborted && request.kind !== 'ask') throw new Error('the cluster is stopping');
    if (request.kind === 'connect') return this.#connect(request, session);
    if (request.kind === 'remove') return this.#remove(request, session);
    if (request.kind === 'answer') return this.#waitingClients.answer(request.id, request.text);
    if (request.kind === 'list') return send({ kind: 'hosts', hosts: this.hosts.all.map(({ view }) => view) });
    if (request.kind === 'master') return send({ kind: 'master', master: this.hosts.find(request.name)?.master });
    const text = await this.#logins.answer(request.ticket, { text: request.text, style: request.style }, signal);
    if (text !== undefined) send({ kind: 'answer', text });
    socket.end();
  }

  async #connect(request: Extract<Request, { kind: 'connect' }>, session: Session): Promise<void> {
    const demands = this.hosts.select(request);
    this.#attend([...demands.keys()], request.caller.canAsk, session);
    const notes = await Promise.all([...demands].map(([host, demand]) => host.connect(demand, request.caller)));
    const sendHosts = (): void => {
      const hosts = [...demands.keys()].map(({ view }, at) => ({
        ...view,
        warnings: notes[at]!,
      }));
      session.send({ kind: 'hosts', hosts });
    };
    const listener = (host: Host): void => void (demands.has(host) && sendHosts());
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
    signal.addEventListener('abort', this.#waitingClients.add({ names, canAsk, send }));
  }
}
