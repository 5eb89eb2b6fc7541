/*
 * Shows whether the client of a job still exists (ADR 26).
 *
 * The client listens on a socket. The kernel closes it when the client dies, but not while the client is paused. Unlike a process ID, this
 * works across namespaces. Another host cannot use the socket, so the client also writes its time to a file.
 */
import { once } from 'node:events';
import { open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { type Server, connect, createServer } from 'node:net';
import { basename, dirname } from 'node:path';
import { type Cancel, type Clock, ignoreMissing, succeeds } from '@das/kernel';
import { createId } from '@das/platform/basics';

/** Interval at which a client writes its time (ms). */
const heartbeatMs = 2_000;

/** The two files of one job. All methods throw file system errors. */
export class ClientLivenessFiles {
  readonly #socket: string;
  readonly #heartbeat: string;

  /** `manifest` is the path of the manifest. */
  constructor(private readonly manifest: string) {
    this.#socket = `${manifest}.client`;
    this.#heartbeat = `${manifest}.beat`;
  }

  /** Makes this process the client, in place of any other one. Returns the function that ends this role. */
  async hold(clock: Clock): Promise<Cancel> {
    const heartbeat = (flag: string) => writeFile(this.#heartbeat, `${clock.now()}`, { flag, mode: 0o600 });
    await heartbeat('w');
    const server = createServer((socket) => socket.destroy()).unref();
    // Some file systems have no sockets. The time alone then shows the client.
    await succeeds(this.#listen(server));
    const stopHeartbeats = clock.callEvery(heartbeatMs, () => void succeeds(heartbeat('r+')));
    return () => {
      stopHeartbeats();
      server.close();
    };
  }

  /** A server deletes its name when it closes, but the closed socket must remain. So it gets its final name afterwards. */
  async #listen(server: Server): Promise<void> {
    const fresh = `client.${createId()}`;
    await this.#useShortPath(fresh, async (path) => {
      await once(server.listen(path), 'listening');
      await rename(path, this.#socket);
    });
  }

  /** Returns whether the client exists, or undefined if it has no socket. Only its own machine gets a true answer. */
  async isListening(): Promise<boolean | undefined> {
    const code = await this.#useShortPath(basename(this.#socket), async (path) => {
      const socket = connect(path);
      await once(socket, 'connect').finally(() => socket.destroy());
    }).catch((error: NodeJS.ErrnoException) => error.code);
    // The queue of a paused client becomes full.
    if (code === undefined || code === 'EAGAIN') return true;
    return code === 'ECONNREFUSED' ? false : undefined;
  }

  /** Returns the time that the client has last written (ms since 1970), or undefined if the manifest has no client. */
  async readHeartbeat(): Promise<number | undefined> {
    const text = await readFile(this.#heartbeat, 'latin1').catch(ignoreMissing);
    return text === undefined ? undefined : Number(text);
  }

  async remove(): Promise<void> {
    await Promise.all([this.#socket, this.#heartbeat].map((path) => rm(path, { force: true })));
  }

  /** The path of a socket has at most 107 bytes. */
  async #useShortPath(name: string, use: (path: string) => Promise<void>): Promise<void> {
    const folder = await open(dirname(this.manifest));
    await use(`/proc/self/fd/${folder.fd}/${name}`).finally(() => folder.close());
  }
}
