import { mkdir } from 'node:fs/promises';
import type { RemoteRefusal } from '@das/contracts';
import type { Commit } from '@das/executor-core';
import { tryOr } from '@das/kernel';
import { readSpareBytes } from '@das/platform/basics';
import {
  type MountChange,
  RefusalError,
  listChangedInputs,
  listTransferChanges,
  restoreInputs,
} from '@das/remote-execution';
import { WorkerFilesLostError, findLeftover } from '@das/remote-execution/mount';
import type { PooledWorker } from '@das/workers';
import { type PartItems, findCopies, readPartItems } from '../part-items.js';
import { noQuestions } from '../prefetch/early-answers.js';
import { RemotePart } from '../remote-part.js';
import { InputFetch } from './input-fetch.js';
import { TransferFolder, getTempFolder, getTransferRoot } from './transfer-folder.js';

/** A worker outlives the part that has started it. */
const folders = new WeakMap<PooledWorker, TransferFolder>();

/** The messages of the C library, Python, Perl, Node.js, R and Ruby. */
const missingFile =
  /No such file or directory|No module named|Can't locate |Cannot find module|no package called|cannot load such file/;

/** A remote part whose items run with the programs of this machine, on copies of the project and of the files that they name (ADR 138). */
export class TransferPart extends RemotePart {
  #folder: TransferFolder | undefined;
  #items: PartItems | undefined;
  #clockOffsetMs = 0;
  #hasStarted = false;
  #isDiskFull = false;
  /** A sign that this machine may have spoiled the files. Even without a local node, they then replace nothing. */
  #trouble: string | undefined;
  /** Resolves when the file service has heard of a missing file. */
  #reporting: Promise<unknown> | undefined;

  /** Nothing watches what the items do outside their folder. */
  protected override get mayHaveEffects(): boolean {
    return this.#hasStarted;
  }

  /** Announces the part to the file service. @throws like {@link readSettings}. */
  async announce(): Promise<void> {
    const { mustRecover, clockOffsetMs } = await this.line.begin(noQuestions);
    this.#clockOffsetMs = clockOffsetMs;
    if (!mustRecover) this.skipRecovery();
  }

  override async begin(worker: PooledWorker, items: AsyncIterable<string>): Promise<void> {
    const { job, assignment, spec } = this.context;
    this.process = worker.process;
    this.#folder = folders.get(worker) ?? new TransferFolder(getTransferRoot(worker.place.folder));
    folders.set(worker, this.#folder);
    await mkdir(getTempFolder(worker.place.folder), { recursive: true }).catch((error: Error) => this.#fail(error));
    this.#items = await readPartItems(spec, assignment.from, items);
    const filling = new InputFetch(job, this.line, this.#folder).fill(this.#items);
    await (this.meter?.measure(filling) ?? filling).catch((error: Error) => this.#fail(error));
    this.line.check();
    this.#hasStarted = true;
  }

  /** A pipeline can succeed although one of its programs has failed. A wrong match only costs time. */
  override hearErrors(lines: string): void {
    const missing = lines.split('\n').find((line) => missingFile.test(line));
    this.#trouble ??= missing;
    if (missing !== undefined) this.#reportMissing(missing.slice(0, 200));
    this.#isDiskFull ||= /No space left on device|Disk quota exceeded/.test(lines);
  }

  /** The job can end with this part, so the submitter must get the advice on a missing file first. */
  override async complete(...args: Parameters<RemotePart['complete']>): Promise<void> {
    await this.#reporting;
    return super.complete(...args);
  }

  protected override checkResults(commit: Commit, worker: PooledWorker): void {
    const isFull = worker.exceeded?.limit === 'disk' || tryOr(() => readSpareBytes(worker.place.folder) < 0, false);
    if (isFull || this.#isDiskFull) throw this.line.refuse({ kind: 'nodeDisk' });
    this.#trouble ??= commit.request.failures[0]?.message;
    super.checkResults(commit, worker);
  }

  protected override async listChanges(worker: PooledWorker): Promise<readonly MountChange[]> {
    const changes = await this.#compare().catch((error: Error) => (worker.alive ? this.#fail(error) : []));
    const leftover = await findLeftover(getTempFolder(worker.place.folder));
    // The folder is deleted with its worker, so the list can be incomplete.
    if (!worker.alive) throw new WorkerFilesLostError();
    if (leftover !== undefined) throw this.line.refuse({ kind: 'leftover', path: `$TMPDIR/${leftover}` });
    const replaced = changes.find(({ change }) => change.kind === 'expect' && change.seen !== undefined)?.change;
    if (replaced === undefined || this.#trouble === undefined) return changes;
    const detail = `would replace a file after an error there: ${this.#trouble.slice(0, 150)}`;
    throw this.line.refuse({ kind: 'unsupported', path: replaced.path, detail });
  }

  protected override interpret(refusal: RemoteRefusal): RemoteRefusal {
    const { detail, path = '' } = refusal;
    return detail === 'written' && this.#folder?.has(path) === false ? { ...refusal, detail: 'unsent' } : refusal;
  }

  #reportMissing(error: string): void {
    this.doubt({ kind: 'missing', detail: error });
    if (this.context.job.settings?.transfer?.sendsProject === true)
      this.#reporting ??= this.line.ask({ ask: 'missing', error }, 'done').catch(() => undefined);
  }

  async #compare(): Promise<MountChange[]> {
    const folder = this.#folder!;
    let states = await folder.readStates(this.#clockOffsetMs);
    if (this.context.job.settings?.transfer?.keepsInputs)
      states = restoreInputs(states, await findCopies(this.line, this.#items!, listChangedInputs(states)));
    return listTransferChanges(states).map((change) => folder.addContent(change));
  }

  #fail(error: Error): never {
    const { code = '', syscall } = error as NodeJS.ErrnoException;
    if (error instanceof RefusalError) throw this.line.refuse(error.refusal);
    if (syscall === undefined) throw this.line.fail(error);
    if (/^E(NOSPC|DQUOT)$/.test(code)) throw this.line.refuse({ kind: 'nodeDisk' });
    throw this.line.refuse({ kind: 'unsupported', detail: `has files that the disk there cannot hold (${code})` });
  }
}
