/* `--resume` for a job in place: compares the files with those after an earlier job, and saves them for the next one. */
import { readlinkSync, statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { isOutside } from '@das/bundles';
import type { JobView, Origin } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { getUserFolder } from '@das/platform/basics';
import {
  type Proof,
  type ProofFolder,
  type Snapshot,
  type StampScope,
  findChange,
  findEarlierJob,
  findSoftware,
  isSameWork,
  needsSnapshot,
  projectFilesMax,
  readStamps,
  resolveFolderLinks,
  toWorkspaceId,
} from '@das/workspace';
import { formatCount } from '../core/format.js';
import { UsageError } from '../core/parse.js';
import { type Draft, formatResumed } from './mode.js';

/** Connects one job in place with the job before it and the job after it. Its methods throw file system errors. */
export class Resumption {
  /** `mixed`: the job keeps results from other code, variables or files, so no later job may keep its results. */
  #lineage: 'new' | 'continued' | 'mixed' = 'new';
  /** The inputs of the job that this one retries. */
  #oldInputs: readonly string[] = [];
  /** The reason why all items run despite `--resume`. */
  #obstacle: string | undefined;
  #project: string | undefined;
  /** Whether the job that this one retries has changed its files of `--files`. */
  #hasEditedItems = false;

  constructor(
    private readonly proofs: ProofFolder,
    private readonly proof: Proof,
    private readonly draft: Draft,
  ) {}

  /**
   * Returns the job whose results `--resume` can keep, with the ID of its workspace. Must be called before the submission, also for a retry.
   * @throws UsageError if a command would run again only because nothing is known about the files, or because it has edited them.
   */
  async findSource(): Promise<{ readonly job: string; readonly id: string } | undefined> {
    const { retryOf, spec } = this.draft;
    if (retryOf !== undefined) await this.#followRetry(retryOf, spec['items'] === 'all');
    if (retryOf !== undefined || spec['resume'] !== true) return undefined;
    this.#lineage = 'continued';
    const earlier = findEarlierJob(await this.proofs.readNotes(), this.proof);
    if (typeof earlier === 'string') return void (this.#obstacle = earlier);
    const snapshot = await this.proofs.readSnapshot(earlier.id);
    // A client that was killed has saved nothing, but its job has finished items, which must not run again.
    const mayBeUnfinished = snapshot?.stamps === undefined && snapshot?.isUnfinished !== false;
    if (mayBeUnfinished && this.proof.code.command !== undefined)
      throw new UsageError(`--resume would repeat finished items, because ${describeUnsaved(earlier.job)}`, {
        hint: `follow that job with das results ${earlier.job}, or finish it with das retry ${earlier.job}. To run all items again, omit --resume`,
      });
    if (snapshot?.hasEditedItems === true && this.proof.code.command !== undefined)
      throw new UsageError(
        `--resume would repeat finished items, because their files have changed while job ${earlier.job} ran`,
        {
          hint: `finish that job with das retry ${earlier.job}. To run all items again, omit --resume`,
        },
      );
    this.#obstacle = await this.#findObstacle(earlier.job, snapshot);
    return this.#obstacle === undefined ? earlier : undefined;
  }

  /** Says what `--resume` has done for the accepted job. If the cluster has kept no results, the job has the reason as a note. */
  listNotes(job: JobView): string[] {
    if (this.#obstacle !== undefined) return [`all items run, because ${this.#obstacle}`];
    if (job.reused === undefined) return [];
    const limits =
      this.#project === undefined
        ? 'Only the script or program was compared, because your home and the folders above it are no project.'
        : `Files outside ${this.#abbreviate(this.#project)}, and edits while that job ran, were not compared.`;
    return [`${formatResumed(job)}. ${limits}`];
  }

  /** Saves the state of the files after the job has ended, if a later job is likely to need it. */
  async save({ state, items }: JobView, now: number): Promise<void> {
    const isUnfinished = state !== 'succeeded' || items.failed > 0;
    const job = {
      continues: this.#lineage === 'continued',
      isUnfinished,
      elapsedMs: now - (this.proof.resumable?.submittedAt ?? now),
    };
    const stamps = this.#lineage === 'mixed' || !needsSnapshot(job) ? undefined : readStamps(await this.#findScope());
    const { command } = this.proof.code;
    if (stamps === undefined && (command === undefined || command.once === true)) return;
    const hasEditedItems = isUnfinished && (this.#hasEditedItems || this.#findEditedItem());
    await this.proofs.saveSnapshot(toWorkspaceId(this.proof.key), { stamps, isUnfinished, hasEditedItems });
  }

  #findEditedItem(): boolean {
    const { folder, resumable } = this.proof;
    const readChangeTime = (path: string): number => tryOr(() => statSync(resolve(folder, path)).ctimeMs, 0);
    const files = this.draft.list?.files ?? [];
    return files.some(({ path }) => readChangeTime(path.toString()) > (resumable?.submittedAt ?? 0));
  }

  async #followRetry(job: string, runsAll: boolean): Promise<void> {
    const old = (await this.proofs.readNotes()).find((note) => note.job === job);
    const snapshot = old && (await this.proofs.readSnapshot(old.id));
    this.#oldInputs = Object.entries(snapshot?.stamps ?? {}).flatMap(([path, stamp]) => (stamp === null ? path : []));
    this.#hasEditedItems = snapshot?.hasEditedItems === true;
    const isSame = old !== undefined && isSameWork(old, this.proof);
    const isPure = runsAll || (isSame && (await this.#findObstacle(job, snapshot)) === undefined);
    this.#lineage = isPure ? 'continued' : 'mixed';
  }

  /** Returns why the results of an earlier job may be out of date, or undefined. */
  async #findObstacle(job: string, snapshot: Snapshot | undefined): Promise<string | undefined> {
    const scope = await this.#findScope();
    const { project } = scope;
    this.#project = project;
    const stamps = readStamps(scope);
    if (stamps === undefined) return `the project has more than ${formatCount(projectFilesMax, 'file')} to compare`;
    if (snapshot?.stamps === undefined) return describeUnsaved(job);
    const change = findChange(snapshot.stamps, stamps);
    if (change === undefined) return undefined;
    const isInProject = project !== undefined && !isOutside(relative(project, change.path));
    const path = isInProject ? relative(this.proof.folder, change.path) : this.#abbreviate(change.path);
    const hint = snapshot.isUnfinished ? `. To finish the earlier job instead, run das retry ${job}` : '';
    return `${path} ${change.kind}${hint}`;
  }

  async #findScope(): Promise<StampScope> {
    const { spec, list, input = [] } = this.draft;
    const inputs = list?.files.map(({ path }) => path.toString()) ?? input.map(({ name }) => name);
    const own = [...inputs, (spec['origin'] as Origin | undefined)?.output ?? []].flat();
    const paths = own.map((path) => resolveFolderLinks(resolve(this.proof.folder, path)));
    return {
      ...(await findSoftware(this.proof)),
      exempt: new Set([...paths, ...this.#oldInputs, ...listStandardFiles()]),
    };
  }

  #abbreviate(path: string): string {
    const short = relative(getUserFolder(this.proof.variables), path);
    return isOutside(short) ? path : `~/${short}`;
  }
}

const describeUnsaved = (job: string): string =>
  `the state of the files after job ${job} was not saved. Its client saves it at the end, if the job has --resume, fails or runs for 5 s`;

/** Returns the files to which the shell has connected the standard streams of this process. */
const listStandardFiles = (): string[] => [0, 1, 2].map((descriptor) => readlinkSync(`/proc/self/fd/${descriptor}`));
