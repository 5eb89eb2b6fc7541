import { mkdir } from 'node:fs/promises';
import type { FallbackReason } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import { tryOr } from '@das/kernel';
import { readSpareBytes } from '@das/platform/basics';
import {
  type FolderStates,
  listTransferChanges,
  concernsUnnamedFile,
  listChangedInputs,
  restoreInputs,
} from '@das/transfer-folders';
import { type MountChange, WorkerFilesLostError, findLeftover } from '@das/mount';
import { FallbackError } from '@das/path-rules';
import type { PooledWorker } from '@das/workers';
import type { ItemsFailedError } from '@das/environments';
import { type PartItems, findCopies, readPartItems } from '../part-items.js';
import { noPrefetchPaths } from '../prefetch/prefetched-replies.js';
import { RemotePart } from '../remote-part.js';
import { PartFallbackError } from '../attempt-file-session.js';
import { InputFetch } from './input-fetch.js';
import { keepFiles } from './keep-files.js';
import { NetworkProof } from './network-proof.js';
import { TransferFolder, getTempFolder, getTransferRoot } from './transfer-folder.js';

/** A worker outlives the part that has started it. */
const folders = new WeakMap<PooledWorker, TransferFolder>();
const proofs = new WeakMap<PooledWorker, NetworkProof>();

/** The messages of the C library, Python, Perl, Node.js, R, Ruby and Git. */
const missingFile =
  /[Nn]o such file|No module named|Can't locate |Cannot find (module|package)|no package called|cannot load such file|[Nn]ot a git repository/;
/** The shells dash, BusyBox and fish have their own messages. */
const missingFolder =
  /Directory nonexistent|nonexistent directory|can't cd to |(Path|The directory) '[^']*' does not exist/;

/** The messages of the C library, Go, Node.js and Java. */
const deniedAccess = /[Pp]ermission denied|AccessDeniedException/;

/** A remote part whose items run with the programs of this machine, on copies of the project and of the files that they name (ADR 30). */
export class TransferPart extends RemotePart {
  /** Set if the writes of the items are confined. Receives the first line that reports a denied access, and never rejects. */
  onDenial: ((line: string) => Promise<void>) | undefined;
  #denying: Promise<void> | undefined;
  #folder: TransferFolder | undefined;
  #items: PartItems | undefined;
  #clockOffsetMs = 0;
  #proof: NetworkProof | undefined;
  #isDiskFull = false;
  /** A sign that this machine may have spoiled the files. Even without a local node, they then replace no named file. */
  #trouble: string | undefined;
  /** Resolves when the file service has heard of a missing file. */
  #reporting: Promise<unknown> | undefined;
  #hasFailedItem = false;
  #states: FolderStates | undefined;
  #kept: ItemsFailedError | undefined;

  override get failure(): Error | undefined {
    return this.#kept ?? super.failure;
  }

  /** Whether the part cannot fall back, because the job has no local node. */
  get #isAlone(): boolean {
    return this.context.assignment.remoteUse === 'final';
  }

  /** An item does not wait for this node before it uses the network, so it could do that just after a take-back. */
  override get mustStay(): boolean {
    return super.mustStay || this.effects.hasBegun;
  }

  /** A worker without confinement gives no proof, because its items can change any file of this host. */
  override get mayHaveEffects(): boolean {
    if (this.effects.hasBegun && this.#proof?.holds !== true) this.effects.addEffect();
    return super.mayHaveEffects;
  }

  /** Announces the part to the file service. @throws like {@link readSettings}. */
  async announce(): Promise<void> {
    const { mustRecover, clockOffsetMs } = await this.session.begin(noPrefetchPaths);
    this.#clockOffsetMs = clockOffsetMs;
    if (!mustRecover) this.skipRecovery();
  }

  override async begin(worker: PooledWorker, items: AsyncIterable<string>): Promise<void> {
    const { job, assignment, spec } = this.context;
    this.process = worker.process;
    this.#folder = folders.get(worker) ?? new TransferFolder(getTransferRoot(worker.place.folder));
    folders.set(worker, this.#folder);
    this.#proof = proofs.get(worker) ?? tryOr(() => new NetworkProof(worker), undefined);
    if (this.#proof !== undefined) proofs.set(worker, this.#proof);
    // Nothing shows which item has changed a file.
    this.effects.addChange();
    await mkdir(getTempFolder(worker.place.folder), { recursive: true }).catch((error: Error) => this.#fail(error));
    this.#items = await readPartItems(spec, assignment.from, items);
    const filling = new InputFetch(job, this.session, this.#folder).fill(this.#items);
    await (this.meter?.measure(filling) ?? filling).catch((error: Error) => this.#fail(error));
    this.session.check();
  }

  /** A pipeline can succeed although one of its programs has failed. A wrong match only costs time. */
  override watchStderr(lines: string): void {
    const missing = lines.split('\n').find((line) => missingFile.test(line) || missingFolder.test(line));
    this.#trouble ??= missing;
    if (missing !== undefined) this.#reportMissing(missing.slice(0, 200));
    const denied = this.onDenial && lines.split('\n').find((line) => deniedAccess.test(line));
    if (denied !== undefined) this.#reportDenial(denied);
    this.#isDiskFull ||= /No space left on device|Disk quota exceeded/.test(lines);
  }

  /** The job can end with this part, so the submitter must get the advice on a missing file or a denied write first. */
  override async complete(...args: Parameters<RemotePart['complete']>): Promise<void> {
    await Promise.all([this.#reporting, this.#denying]);
    if (!this.#isAlone) return super.complete(...args);
    const [commit, worker] = args;
    // A fallback must not kill the worker yet, because its files end with it.
    this.process = undefined;
    await super.complete(...args).catch(async (error: unknown) => {
      this.#kept = await this.#keepFiles(commit);
      if (this.failure !== undefined) worker.process.signal('SIGKILL');
      throw this.#kept ?? error;
    });
  }

  protected override checkResults(commit: Commit, worker: PooledWorker): void {
    const isFull = worker.exceeded?.limit === 'disk' || tryOr(() => readSpareBytes(worker.place.folder) < 0, false);
    if (isFull || this.#isDiskFull) throw this.session.fallBack({ kind: 'nodeDisk' });
    this.#hasFailedItem = commit.request.failures.length > 0 || commit.request.fatal !== undefined;
    this.#trouble ??= commit.request.failures[0]?.message;
    super.checkResults(commit, worker);
  }

  protected override async listChanges(worker: PooledWorker): Promise<readonly MountChange[]> {
    const changes = await this.#compare().catch((error: Error) => (worker.alive ? this.#fail(error) : []));
    const leftover = await findLeftover(getTempFolder(worker.place.folder));
    // The folder is deleted with its worker, so the list can be incomplete.
    if (!worker.alive) throw new WorkerFilesLostError();
    if (leftover !== undefined) throw this.session.fallBack({ kind: 'leftover', path: `$TMPDIR/${leftover}` });
    // A mere message need not stop a file whose old version is saved. Many libraries print one when they look for an optional file.
    const isAtRisk = ({ change }: MountChange): boolean =>
      change.kind === 'expect' && change.seen !== undefined && (this.#hasFailedItem || !change.keepsOld);
    const replaced = changes.find(isAtRisk)?.change;
    if (replaced === undefined || this.#trouble === undefined) return changes;
    const detail = `would replace a file after an error there: ${this.#trouble.slice(0, 150)}`;
    throw this.session.fallBack({ kind: 'unsupported', path: replaced.path, detail });
  }

  protected override interpret(fallback: FallbackReason): FallbackReason {
    const { detail, path = '' } = fallback;
    return detail === 'written' && this.#folder?.has(path) === false ? { ...fallback, detail: 'unsent' } : fallback;
  }

  #reportMissing(error: string): void {
    this.requestFallback({ kind: 'missing', detail: error });
    if (this.context.job.settings?.transfer?.sendsProject === true)
      this.#reporting ??= this.session.ask({ ask: 'missing', error }, 'done').catch(() => undefined);
  }

  #reportDenial(line: string): void {
    this.#trouble ??= line;
    this.requestFallback({ kind: 'unsupported', detail: 'reports a denied access there' });
    this.#denying ??= this.onDenial?.(line);
  }

  async #compare(): Promise<MountChange[]> {
    const folder = this.#folder!;
    let states = await folder.readStates(this.#clockOffsetMs);
    if (this.context.job.settings?.transfer?.keepsInputs)
      states = restoreInputs(states, await findCopies(this.session, this.#items!, listChangedInputs(states)));
    this.#states = states;
    return listTransferChanges(states, this.#isAlone).map((change) => folder.addContent(change));
  }

  /** If the part was refused because of a file that the job does not name, its files go into a new folder of the submitter. */
  async #keepFiles(commit: Commit): Promise<ItemsFailedError | undefined> {
    const error = this.session.failure;
    const states = this.#states;
    if (!(error instanceof PartFallbackError) || states === undefined || this.#hasFailedItem) return undefined;
    if (!concernsUnnamedFile(error.fallback, states)) return undefined;
    return keepFiles(this.context, {
      error,
      commit,
      folder: this.#folder!,
      states,
      mayHaveEffects: this.mayHaveEffects,
    });
  }

  #fail(error: Error): never {
    const { code = '', syscall } = error as NodeJS.ErrnoException;
    if (error instanceof FallbackError) throw this.session.fallBack(error.fallback);
    if (syscall === undefined) throw this.session.fail(error);
    if (/^E(NOSPC|DQUOT)$/.test(code)) throw this.session.fallBack({ kind: 'nodeDisk' });
    throw this.session.fallBack({ kind: 'unsupported', detail: `has files that the disk there cannot hold (${code})` });
  }
}
