import type { ChildProcess } from 'node:child_process';
import type { FileHandle } from 'node:fs/promises';
import { constants } from 'node:os';
import { basename, isAbsolute, relative } from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { type Clock, tryOr } from '@das/kernel';
import { formatProcessTitle } from '@das/platform/basics';
import { z } from 'zod';
import type { Exit, LaunchedProcess, MountTarget, NodeLimits } from '../launch/launcher.js';
import { workerMounts } from '../core/bwrap-args.js';
import { createLibraryEnvironment, pythonHashSeed, pythonOptions } from '../launch/script-environment.js';
import { openExactly } from '../launch/open-exactly.js';
import { sendSignal, spawnProcess } from '../launch/direct-launcher.js';
import { drainEventLoop } from '../launch/drain-event-loop.js';
import { NotStartedError } from '../launch/errors.js';
import type { SandboxInit } from './forked-process.js';
import { PendingForks, SandboxInitRequests } from './pending-requests.js';
import { ForkServerSockets } from './fork-server-sockets.js';
import { type PythonModule, readForkServerSource } from '../launch/program-files.js';

const noticeSchema = z.union([
  z.object({ forked: z.string(), pid: z.int().min(1) }),
  z.object({ failed: z.string(), reason: z.string() }),
  z.object({ answered: z.string(), reason: z.string().nullable() }),
  z.object({ exited: z.int(), code: z.int().nullable(), signal: z.int().nullable() }),
]);

/** Time after which a fork server is killed if it does not stop on request (ms). */
const endMs = 2_000;
/** Length of the last stderr output that is kept for error messages (characters). */
const stderrChars = 500;

export interface ForkServerStart {
  readonly interpreter: string;
  /** The folder that contains the workers' folders and the socket. */
  readonly root: string;
  readonly modules: readonly PythonModule[];
  readonly mark: string;
  readonly clock: Clock;
  /** The sandbox around the fork server. Undefined without a sandbox. */
  readonly sandbox?: ForkServerSandbox | undefined;
  /** Called when the fork server has exited, before its workers are reported as exited. */
  readonly onGone: () => void;
}

/** The program that creates the sandbox, and the sandbox's properties that the fork server needs. */
export interface ForkServerSandbox {
  /** The words that start bubblewrap. */
  readonly program: readonly string[];
  readonly options: readonly string[];
  /** Paths without links that the program gets as open files, from descriptor 3 on. */
  readonly opened?: readonly string[] | undefined;
  /** The path of the code cache (the unpacked code and packages of jobs) for which the sandbox was created. */
  readonly codeRoot: string;
  readonly network: boolean;
  readonly users: boolean;
  readonly proc: boolean;
  /** Folders of the host that workers may use. */
  readonly shared: readonly string[];
}

/** A request to start a worker. */
export interface ForkRequest {
  readonly fork: string;
  /** The worker's folder: its path or, in a sandbox, its name in the scratch folder. */
  readonly folder: string;
  readonly uid: number | null;
  readonly env: Readonly<Record<string, string>>;
  /** The path and the arguments of the program that replaces the forked interpreter. Undefined for a Python worker. */
  readonly exec?: readonly string[] | undefined;
  /** The size of /dev/shm in a sandbox. */
  readonly sharedMemoryBytes: number;
  /** The limits of another program. A Python worker receives its limits in the first frame on its channel, and applies them itself. */
  readonly limits: NodeLimits;
}

/** A running fork server and its workers. */
export class ForkServer {
  /** Resolves when the fork server has exited, all of its workers are reported as exited, and its socket is deleted. */
  readonly gone: Promise<void>;
  readonly #pendingForks: PendingForks;
  /** IDs of running workers by their process ID. */
  readonly #names = new Map<number, string>();
  readonly #initRequests = new SandboxInitRequests();
  readonly #onGone: () => void;
  #stderr = '';
  #lost: NotStartedError | undefined;

  private constructor(
    private readonly child: ChildProcess,
    private readonly sockets: ForkServerSockets,
    private readonly clock: Clock,
    { onGone, sandbox }: ForkServerStart,
  ) {
    this.#onGone = onGone;
    const createInitChannel = sandbox && ((id: string) => this.#createSandboxInit(id, sandbox.codeRoot));
    this.#pendingForks = new PendingForks(clock, (pid) => this.#end(pid), createInitChannel);
    sockets.onCall = (id, kind, socket) => this.#pendingForks.addStream(id, kind, socket);
    // Until a new worker has its own stderr, it also writes to the stderr of the fork server.
    child.stderr?.on('data', (text: Buffer) => (this.#stderr = (this.#stderr + text.toString()).slice(-stderrChars)));
    child.stdin?.on('error', () => undefined);
    if (child.stdout !== null) createInterface({ input: child.stdout }).on('line', (line) => this.#onLine(line));
    const exited = new Promise<Exit>((resolve) => child.once('exit', (code, signal) => resolve({ code, signal })));
    this.gone = exited.then((exit) => this.#onExit(exit));
  }

  /** Starts a fork server. @throws NotStartedError or the system's error. After an error, no process and no socket is left. */
  static async start(options: ForkServerStart): Promise<ForkServer> {
    const { root, modules, mark, clock, sandbox } = options;
    const sockets = await ForkServerSockets.listen(root, mark);
    const handles: FileHandle[] = [];
    try {
      for (const path of sandbox?.opened ?? []) handles.push(await openExactly(path));
      const child = await spawnForkServer(options, sockets.name, handles);
      const forkServer = new ForkServer(child, sockets, clock, options);
      forkServer.#send({ modules, sandbox: sandbox === undefined ? null : describeSandbox(sandbox) });
      return forkServer;
    } catch (error) {
      sockets.close();
      throw error;
    } finally {
      // The caller must get the fork server before it can exit, so this does not wait.
      for (const handle of handles) handle.close().catch(() => undefined);
    }
  }

  get pid(): number | undefined {
    return this.child.pid;
  }

  /** Forks a worker. @throws NotStartedError. After an error, no process of the worker is left. */
  fork(request: ForkRequest): Promise<LaunchedProcess> {
    if (this.#lost !== undefined) return Promise.reject(this.#lost);
    const worker = this.#pendingForks.expect(request.fork, request.exec === undefined);
    this.#send(request);
    return worker;
  }

  async #bind(id: string, codeRoot: string, folder: string, as: MountTarget): Promise<string> {
    const name = as === 'output' ? basename(folder) : nameInCodeCache(codeRoot, folder);
    await this.#requestInit({ bind: name, as, of: id });
    return workerMounts[as];
  }

  #createSandboxInit(id: string, codeRoot: string): SandboxInit {
    return {
      bind: (folder, as) => this.#bind(id, codeRoot, folder, as),
      addLayer: async (layer) => this.#requestInit({ layer: nameInCodeCache(codeRoot, layer), of: id }),
      resize: (bytes) => this.#requestInit({ resize: bytes, of: id }),
    };
  }

  async #requestInit(request: { readonly of: string } & Record<string, unknown>): Promise<void> {
    if (this.#lost !== undefined) throw this.#lost;
    this.#send(request);
    await this.#initRequests.ask(request.of);
  }

  /** Stops the fork server and all of its workers. */
  async close(): Promise<void> {
    this.child.stdin?.end();
    const stop = this.clock.callAfter(endMs, () => this.child.kill('SIGKILL'));
    await this.gone;
    stop();
  }

  #send(message: unknown): void {
    this.child.stdin?.write(`${JSON.stringify(message)}\n`);
  }

  /** Handles a line that the fork server wrote. After an invalid line, later lines cannot be trusted, so the fork server is killed. */
  #onLine(line: string): void {
    const notice = tryOr(() => noticeSchema.parse(JSON.parse(line)), undefined);
    if (notice === undefined) return void this.child.kill('SIGKILL');
    if ('answered' in notice) return this.#initRequests.handleReply(notice.answered, notice.reason);
    if ('failed' in notice) return this.#pendingForks.rejectFork(notice.failed, notice.reason);
    if ('forked' in notice) {
      this.#names.set(notice.pid, notice.forked);
      return this.#pendingForks.setPid(notice.forked, notice.pid);
    }
    const id = this.#names.get(notice.exited);
    this.#names.delete(notice.exited);
    if (id === undefined) return;
    this.#initRequests.handleReply(id, 'the worker exited');
    this.#pendingForks.handleExit(id, { code: notice.code, signal: getSignalName(notice.signal) });
  }

  /** Kills a worker, unless it was already reported as exited. After that report, another process may have the same ID. */
  #end(pid: number): void {
    if (this.#names.has(pid)) sendSignal(pid, 'SIGKILL');
  }

  async #onExit({ code, signal }: Exit): Promise<void> {
    // Wait until the last output of the process has been read, because it can contain the reason for the exit.
    await drainEventLoop();
    const text = this.#stderr.trim().split('\n').at(-1) ?? '';
    const reason = `the fork server ended (${signal ?? `exit code ${code ?? '?'}`})${text === '' ? '' : `: ${text}`}`;
    const output = (signal === null && text) || undefined;
    this.#lost = new NotStartedError(reason, { output });
    this.sockets.close();
    // Child processes may keep the other ends of the streams open, so the streams would not end on their own.
    for (const stream of this.child.stdio) stream?.destroy();
    this.#names.clear();
    this.#onGone();
    this.#initRequests.rejectAll(reason);
    // Bubblewrap dies of the SIGTERM of a shutdown. With another signal, the end of its workers would count as a crash.
    this.#pendingForks.failAll(reason, output, signal === 'SIGTERM' ? signal : 'SIGKILL');
  }
}

/** The source and the options of bubblewrap go through pipes. As arguments, they would fill a screen of `ps`. */
async function spawnForkServer(
  { interpreter, root, sandbox }: ForkServerStart,
  socket: string,
  handles: readonly FileHandle[],
): Promise<ChildProcess> {
  const streams = ['pipe' as const, 'pipe' as const, 'pipe' as const, ...handles.map(({ fd }) => fd)];
  const texts = [readForkServerSource(), ...(sandbox ? [`${sandbox.options.join('\0')}\0`] : [])];
  const sourceFd = streams.length;
  const optionsFd = streams.length + 1;
  const python = [interpreter, ...pythonOptions, '-c', `exec(open(${sourceFd}).read())`, socket];
  const [file = '', ...args] = sandbox ? [...sandbox.program, '--args', `${optionsFd}`, '--', ...python] : python;
  const child = await spawnProcess(file, [...args, formatProcessTitle('fork server')], {
    cwd: root,
    env: { LANG: 'C.UTF-8', PATH: '/usr/local/bin:/usr/bin:/bin', ...createLibraryEnvironment(), ...pythonHashSeed },
    stdio: [...streams, ...texts.map(() => 'pipe' as const)],
  });
  // If the process exits before it has read a text, its exit is reported instead.
  texts.forEach((text, i) => (child.stdio[sourceFd + i] as Writable).on('error', () => undefined).end(text));
  return child;
}

const describeSandbox = ({ network, users, proc, shared }: ForkServerSandbox): object => ({
  network,
  users,
  proc,
  shared,
});

function getSignalName(signal: number | null): string | null {
  if (signal === null) return null;
  return Object.entries(constants.signals).find(([, number]) => number === signal)?.[0] ?? `signal ${signal}`;
}

/** Returns the path of a folder below `codeRoot`. @throws NotStartedError if the folder is elsewhere. */
function nameInCodeCache(codeRoot: string, folder: string): string {
  const name = relative(codeRoot, folder);
  if (name === '' || name.startsWith('..') || isAbsolute(name))
    throw new NotStartedError(`${folder} is not in the code folder ${codeRoot}`);
  return name;
}
