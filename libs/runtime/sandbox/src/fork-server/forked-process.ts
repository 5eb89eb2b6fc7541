import type { Socket } from 'node:net';
import { sendSignal } from '../launch/direct-launcher.js';
import type { Exit, LaunchedProcess, MountTarget } from '../launch/launcher.js';

export type Streams = Readonly<Record<'c' | 'o' | 'e', Socket>>;

/** The requests that a sandbox init handles for its worker. */
export type SandboxInit = Pick<LaunchedProcess, 'bind' | 'addLayer' | 'resize'>;

/** How a worker was started. */
export interface ForkedWorker {
  /**
   * The worker's sandbox init, if it has one. `pid` is then the process ID of the init. The init forwards signals to the worker. When the
   * init exits, all processes of the worker end.
   */
  readonly sandboxInit: SandboxInit | undefined;
  readonly preloaded: boolean;
}

/**
 * A worker that the fork server forked. It is not a child process of this process: the fork server reports its exit, and its streams are
 * sockets.
 */
export class ForkedProcess implements LaunchedProcess {
  readonly preloaded: boolean;
  /**
   * Data that the executor sends to the worker in the first frame on {@link channel}. In a sandbox, it contains `parent`: the process ID
   * that the worker sees for its parent, the sandbox init. This ID is always 1.
   */
  readonly start: Readonly<Record<string, unknown>>;
  readonly channel: Socket;
  readonly stdout: Socket;
  readonly stderr: Socket;
  readonly addLayer: LaunchedProcess['addLayer'];
  #hasExited = false;

  constructor(
    readonly pid: number,
    streams: Streams,
    readonly exited: Promise<Exit>,
    private readonly fork: ForkedWorker,
  ) {
    this.preloaded = fork.preloaded;
    this.start = fork.sandboxInit === undefined ? {} : { parent: 1 };
    this.addLayer = fork.sandboxInit?.addLayer;
    this.channel = streams.c;
    this.stdout = streams.o;
    this.stderr = streams.e;
    void exited.then(() => {
      if (fork.sandboxInit === undefined) this.signal('SIGKILL');
      this.#hasExited = true;
    });
  }

  signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    // After the exit of a sandbox init, no process of the worker is left. Sends no signal, because another process may now have the ID of
    // the init.
    if (this.#hasExited && this.fork.sandboxInit !== undefined) return;
    sendSignal(this.fork.sandboxInit === undefined ? -this.pid : this.pid, signal);
  }

  async resize(sharedMemoryBytes: number): Promise<void> {
    await this.fork.sandboxInit?.resize(sharedMemoryBytes);
  }

  async bind(folder: string, as: MountTarget): Promise<string> {
    return this.fork.sandboxInit === undefined ? folder : this.fork.sandboxInit.bind(folder, as);
  }
}
