import { realpath } from 'node:fs/promises';
import { constants } from 'node:os';
import { basename, dirname, join } from 'node:path';
import process from 'node:process';
import type { Duplex, Readable } from 'node:stream';
import { getErrorMessage } from '@das/kernel';
import { type Exit, type LaunchedProcess, NotStartedError, removeFolder } from '@das/sandbox';
import { Connection } from './connection.js';
import { type PartWrites, type Mount, type MountSource, MountStartError, noWrites } from './ports.js';
import type { Notice, Question, Request, SoftwareUse, StartFailure, MountPlan } from './messages.js';
import { findLeftover } from './temp-files.js';
import { nodeFolder } from './mount-plan.js';
import { type MountStreams, type MountTemplate, createEndedError } from './mount-template.js';

/** The share of one worker in a software mount. */
export interface SharedSoftware {
  readonly place: NonNullable<MountPlan['software']>;
  /** Names the function with which the software mount kills the worker. */
  onKill(kill: () => void): void;
  beginPart(): void;
  /** The worker may wait for an answer, and can exit only after it. */
  markKilled(): void;
  /** @throws WorkerFilesLostError, because the part can have got errors instead of its software. */
  endPart(): Promise<SoftwareUse>;
  leave(): void;
}

/** The surroundings of a mount that has a worker. `tempFolder` is the path of $TMPDIR on the node. */
interface WorkerPlace {
  readonly tempFolder: string;
  readonly software: SharedSoftware | undefined;
}

/** Resolves when the worker runs its program, or when a software mount is ready. @throws NotStartedError. No process is left then. */
export async function spawnMount(
  template: MountTemplate,
  plan: MountPlan,
  source: MountSource,
  worker?: WorkerPlace,
): Promise<RunningMount> {
  const running = new RunningMount(await template.fork(plan.preload), plan, source, worker);
  await running.begin();
  if (worker === undefined) for (const stream of [running.channel, running.stdout, running.stderr]) stream.destroy();
  return running;
}

/** A worker with its daemon and its init. `pid` identifies the worker, so the limits of a job do not apply to the daemon. */
export class RunningMount implements LaunchedProcess, Mount {
  pid = 0;
  hasUsedNetwork = false;
  onFirst: Mount['onFirst'];
  readonly mount: Mount = this;
  /** The parent of the worker is the first process of its namespace. */
  readonly start = { parent: 1 };
  readonly channel: Duplex;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves when the mounts and the written files are removed too. */
  readonly exited: Promise<Exit>;
  readonly #daemon: Connection;
  readonly #init: Connection;
  readonly #started = Promise.withResolvers<void>();
  #failure: StartFailure | undefined;
  #exit: Exit | undefined;
  #isKilled = false;

  constructor(
    streams: MountStreams,
    private readonly plan: MountPlan,
    private readonly source: MountSource,
    private readonly worker: WorkerPlace | undefined,
  ) {
    this.stdout = streams.o;
    this.stderr = streams.e;
    this.channel = streams.c;
    this.#daemon = new Connection(streams.d, (notice) => this.#take(notice));
    this.#init = new Connection(streams.i, (notice) => this.#take(notice));
    this.exited = this.#waitForEnd();
  }

  /** Resolves when the worker runs its program. @throws NotStartedError. After an error, no process is left. */
  async begin(): Promise<void> {
    const { extentPrefixes, clockOffsetMs } = this.source;
    const { preload, ...plan } = this.plan;
    this.#daemon.send({ ...plan, isPreloaded: preload !== undefined, extentPrefixes, clockOffsetMs });
    await Promise.race([this.#started.promise, this.exited]);
    if (this.pid !== 0) return;
    const errors = String(this.stderr.read() ?? '');
    for (const stream of [this.channel, this.stdout, this.stderr]) stream.destroy();
    if (this.#failure !== undefined) throw new MountStartError(this.#failure);
    throw createEndedError(errors);
  }

  signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    if (this.#exit !== undefined) return;
    try {
      process.kill(-this.pid, signal);
    } catch {
      // The signal cannot be sent, because no process of the group is left.
    }
    // A process that waits for a file dies only when the daemon has answered or exited.
    if (signal !== 'SIGKILL') return;
    this.#isKilled = true;
    this.#daemon.end();
    this.worker?.software?.markKilled();
  }

  async bind(folder: string, as: Parameters<LaunchedProcess['bind']>[1]): Promise<string> {
    const target = `${nodeFolder}/${as}`;
    // The worker already runs a program of the submitter, which can replace a name in its own folder with a link.
    const parent = await realpath(dirname(folder)).catch(() => dirname(folder));
    const mount = { source: join(parent, basename(folder)), target, isWritable: as === 'output', isExact: true };
    await this.#changeMounts({ ask: 'show', mount });
    return target;
  }

  resize(bytes: number): Promise<void> {
    return this.#changeMounts({ ask: 'resize', bytes });
  }

  /** @throws WorkerFilesLostError. */
  async beginPart(): Promise<void> {
    this.worker?.software?.beginPart();
    const beginning = this.#daemon.request({ ask: 'beginPart', clockOffsetMs: this.source.clockOffsetMs });
    await Promise.all([beginning, this.hasUsedNetwork && this.#watchNetwork()]);
  }

  async #watchNetwork(): Promise<void> {
    // The notice of a new connection can arrive together with the reply.
    this.hasUsedNetwork = false;
    const { isConnected } = (await this.#init.request({ ask: 'watchNetwork' })) as { readonly isConnected: boolean };
    this.hasUsedNetwork ||= isConnected;
  }

  /** Resolves when the daemon has handled all earlier messages. @throws WorkerFilesLostError. */
  async ping(): Promise<void> {
    await this.#daemon.request({ ask: 'ping' });
  }

  /** Only for a software mount. @throws WorkerFilesLostError. */
  async describeUse(): Promise<SoftwareUse> {
    return (await this.#daemon.request({ ask: 'endPart' })) as SoftwareUse;
  }

  /** Returns no changes after a fallback. @throws WorkerFilesLostError. */
  async endPart(): Promise<PartWrites> {
    const [reply, leftover] = await Promise.all([this.#askWrites(), findLeftover(this.worker!.tempFolder)]);
    if (leftover === undefined) return { ...noWrites, ...(reply as Partial<PartWrites>) };
    this.source.fallBack({ kind: 'leftover', path: `$TMPDIR/${leftover}` });
    return noWrites;
  }

  async #askWrites(): Promise<unknown> {
    const software = await this.worker?.software?.endPart();
    return this.#daemon.request({ ask: 'endPart', software });
  }

  async #changeMounts(request: Request): Promise<void> {
    await this.#init.request(request).catch((cause: unknown) => {
      throw new NotStartedError(getErrorMessage(cause), { cause });
    });
  }

  #take(notice: Notice): void {
    if ('failed' in notice) this.#failure ??= notice.failed;
    else if ('ended' in notice) this.#exit = toExit(notice.ended);
    else if ('fallback' in notice) {
      this.source.fallBack(notice.fallback);
      this.#init.send({ reply: 0 });
    } else if ('connects' in notice) this.#permitNetwork();
    else if ('started' in notice) {
      this.pid = notice.started;
      this.#started.resolve();
    } else if (notice.ask === 'change') {
      this.onFirst?.('change');
      this.#daemon.send({ reply: notice.id, value: {} });
    } else {
      // A source that rejects has already ended the part, with its reason.
      void answer(this.source, notice).then(
        (value) => this.#daemon.send({ reply: notice.id, value }),
        () => this.#daemon.send({ reply: notice.id }),
      );
    }
  }

  /** The part of a killed worker can run elsewhere, so none of its remaining processes may send a request. The init then exits. */
  #permitNetwork(): void {
    if (this.#isKilled) return this.#init.end();
    this.hasUsedNetwork = true;
    this.onFirst?.('network');
    this.#init.send({ reply: 0 });
  }

  async #waitForEnd(): Promise<Exit> {
    await Promise.all([this.#daemon.closed, this.#init.closed]);
    this.#exit ??= { code: null, signal: 'SIGKILL' };
    // A killed daemon leaves its folder. If it cannot be deleted now, the next start of the node deletes or reports it.
    await removeFolder(this.plan.store).catch(() => undefined);
    return this.#exit;
  }
}

async function answer(source: MountSource, question: Question): Promise<object> {
  if (question.ask === 'fallBack') {
    source.fallBack(question.reason);
    return {};
  }
  if (question.ask === 'fetch') return source.fetch(question.path, question.entry, question.extent);
  if (question.ask === 'stat') return source.stat(question.path);
  if (question.ask === 'attributes') return { attributes: await source.readAttributes(question.path) };
  const listing = await source.list(question.path);
  return 'names' in listing ? { names: [...listing.names] } : listing;
}

function toExit(status: number): Exit {
  if (status >= 0) return { code: status, signal: null };
  const [name] = Object.entries(constants.signals).find(([, number]) => number === -status) ?? [`signal ${-status}`];
  return { code: null, signal: name };
}
