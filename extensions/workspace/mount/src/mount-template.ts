import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { dirname } from 'node:path';
import { locateFile } from '@das/kernel/installation';
import { createId } from '@das/platform/basics';
import {
  type Command,
  ForkServerSockets,
  NotStartedError,
  type StreamKind,
  createLibraryEnvironment,
  formatProcessTitle,
  reaperPath,
  spawnProcess,
  withNamespaceLauncher,
} from '@das/sandbox';

const program = locateFile('extensions/workspace/mount/python/mount.py');
const errorChars = 500;

/** The connections to a daemon that waits for its plan, and to its future init and worker. */
export type MountStreams = Readonly<Record<StreamKind, Socket>>;

/** Returns the error of a mount whose process has exited during the start. `errors` is what it has printed. */
export const createEndedError = (errors: string): NotStartedError =>
  new NotStartedError(`its FUSE server has ended: ${errors.trim().slice(-errorChars) || 'it was killed'}`);

/**
 * Forks the daemons of mounts from one interpreter, which starts with the first of them (ADR 7). It receives nothing of a job. The mounts
 * do not depend on it, and the next fork replaces it if it has exited.
 */
export class MountTemplate {
  #running: Promise<TemplateProcess> | undefined;

  /** `python`: the interpreter of the node. `folder`: the place for a socket, which no item can reach. */
  constructor(
    private readonly python: string,
    private readonly folder: string,
  ) {}

  /** @throws NotStartedError; the errors of the file system. */
  async fork(preload: Command['preload']): Promise<MountStreams> {
    return (await (this.#running ??= this.#start())).fork(preload);
  }

  /** Resolves when the interpreter has exited, for which all its mounts must end. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await (await running?.catch(() => undefined))?.stop();
  }

  #start(): Promise<TemplateProcess> {
    const running = startTemplate(this.python, this.folder);
    const forget = (): void => void (this.#running === running && (this.#running = undefined));
    void running.then(({ gone }) => gone).then(forget, forget);
    return running;
  }
}

async function startTemplate(python: string, folder: string): Promise<TemplateProcess> {
  const sockets = await ForkServerSockets.listen(folder, createId());
  try {
    const [file, ...args] = withNamespaceLauncher([
      python,
      '-I',
      '-S',
      '-B',
      '-X',
      'utf8',
      program,
      dirname(reaperPath),
    ]);
    const child = await spawnProcess(file, [...args, formatProcessTitle('fuse template')], {
      cwd: folder,
      env: createLibraryEnvironment(),
      // Ctrl-C in the terminal of the node must reach only the executor.
      detached: true,
      // The workers inherit `sys.stdout`, which would consider /dev/null seekable.
      stdio: 'pipe',
    });
    return new TemplateProcess(child, sockets);
  } catch (error) {
    sockets.close();
    throw error;
  }
}

interface PendingMount {
  readonly streams: Partial<Record<StreamKind, Socket>>;
  readonly resolve: (streams: MountStreams) => void;
  readonly reject: (error: Error) => void;
}

class TemplateProcess {
  readonly gone: Promise<void>;
  readonly #pending = new Map<string, PendingMount>();
  #loaded: Command['preload'];
  #errors = '';

  constructor(
    private readonly child: ChildProcess,
    private readonly sockets: ForkServerSockets,
  ) {
    sockets.onCall = (id, kind, socket) => this.#addStream(id, kind, socket);
    child.stdin!.on('error', () => undefined);
    child.stderr!.on('data', (text: Buffer) => (this.#errors = (this.#errors + String(text)).slice(-errorChars)));
    this.gone = new Promise((resolve) => child.once('close', () => resolve(this.#rejectAll())));
  }

  fork(preload: Command['preload']): Promise<MountStreams> {
    const id = createId();
    const isNew = preload !== undefined && preload.modules !== this.#loaded?.modules;
    if (isNew) this.#loaded = preload;
    this.child.stdin!.write(`${JSON.stringify({ id, socket: this.sockets.name, ...(isNew && { preload }) })}\n`);
    return new Promise((resolve, reject) => this.#pending.set(id, { streams: {}, resolve, reject }));
  }

  stop(): Promise<void> {
    this.child.stdin!.end();
    return this.gone;
  }

  #addStream(id: string, kind: StreamKind, socket: Socket): void {
    const mount = this.#pending.get(id);
    if (mount === undefined) return void socket.destroy();
    mount.streams[kind] = socket;
    const { c, o, e, d, i } = mount.streams;
    if (!(c && o && e && d && i)) return;
    this.#pending.delete(id);
    mount.resolve({ c, o, e, d, i });
  }

  #rejectAll(): void {
    this.sockets.close();
    for (const { streams, reject } of this.#pending.values()) {
      for (const stream of Object.values(streams)) stream.destroy();
      reject(createEndedError(this.#errors));
    }
  }
}
