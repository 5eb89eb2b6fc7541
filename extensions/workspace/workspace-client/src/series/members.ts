/* Reads the earlier jobs of a series from the private folder of the user (ADR 26). */
import { isJobEnded, isOutdated, seriesEntriesMax } from '@das/contracts';
import { sleep } from '@das/platform/basics';
import {
  type LocalJobRecord,
  type WorkspaceManifest,
  type Member,
  ClientWatch,
  listPlaces,
  toWorkspaceId,
} from '@das/local-workspaces';
import { endManifest } from '@das/file-service';
import pMap from 'p-map';
import { type OwnJobs, findJob, stopAbandonedJob, toEnding } from './abandoned-jobs.js';

/** Interval at which a command looks whether an earlier one has submitted its job (ms). */
const pollMs = 20;
/** Time after which the person learns the reason of that wait (ms). */
const explainAfterMs = 3_000;
const readsAtOnce = 16;
/** A resubmission can add its own job to the list. */
const membersMax = seriesEntriesMax - 1;

/** `workspace` and `localRecord` are missing for a job that this cluster does not know. */
export interface FoundMember extends Member {
  readonly workspace?: string;
  readonly localRecord?: LocalJobRecord & { readonly job: string };
}

export interface MemberContext extends OwnJobs {
  readonly signal: AbortSignal;
  readonly note: (message: string) => void;
  /** The time at which the person has started this command (ms since 1970). */
  readonly startedAt: number;
  /** Stores bytes as an object, and returns its digest. @throws the errors of requests. */
  readonly upload: (content: Buffer) => Promise<string>;
}

/** The jobs before a new one. All methods throw file system errors and the errors of requests, and list the newest job first. */
export class SeriesMembers {
  readonly #watch: ClientWatch;

  /** `numbers` are the numbers of the earlier jobs. */
  constructor(
    private readonly context: MemberContext,
    private readonly key: string,
    private readonly numbers: readonly number[],
  ) {
    this.#watch = new ClientWatch(context.manifests, context.client.clock);
  }

  async readAll(): Promise<FoundMember[]> {
    if (this.numbers.length > membersMax)
      this.context.note(`only the newest ${membersMax} jobs of this command say which items are done`);
    const found = await pMap(this.numbers.slice(0, membersMax), (number) => this.#readEntry(number), {
      concurrency: readsAtOnce,
    });
    return found.filter((member) => member !== undefined);
  }

  /** Returns the newest job and the open ones, so that a long series costs no more. The newest has waited until all others had their IDs. */
  async readCurrent(): Promise<FoundMember[]> {
    let newest: FoundMember | undefined;
    for (const number of this.numbers) if ((newest = await this.#readEntry(number)) !== undefined) break;
    if (newest === undefined) return [];
    const isEarlier = (manifest: WorkspaceManifest): boolean =>
      manifest.job !== undefined &&
      manifest.job !== newest.job &&
      listPlaces(manifest).some(({ key, number = 0 }) => key === this.key && number <= this.numbers[0]!);
    const open = (await this.context.manifests.readOpenManifests()).filter(isEarlier);
    const others = await pMap(open, ({ key }) => this.read(toWorkspaceId(key)), { concurrency: readsAtOnce });
    return [newest, ...others.filter((member) => member !== undefined)];
  }

  async #readEntry(number: number): Promise<FoundMember | undefined> {
    const entry = await this.context.manifests.getSeries(this.key).read(number);
    if (entry === undefined) return undefined;
    return 'workspace' in entry ? this.read(entry.workspace) : { job: entry.deleted, isOpen: false, hasJustRun: false };
  }

  /** Returns undefined if the cluster has not accepted the job. Stops a job whose client has exited. */
  async read(workspace: string): Promise<FoundMember | undefined> {
    const { manifests, startedAt } = this.context;
    const state = await this.#settle(workspace);
    const localRecord = await manifests.readLocalRecord(workspace);
    if (localRecord?.job === undefined) return undefined;
    const { job, series, ending } = localRecord;
    // The job can run on another cluster, so its journals must stay as they are.
    if (state === 'unknown') return { job, isOpen: false, hasJustRun: false };
    const isOpen = state === 'open';
    // After a reboot, the job ends only now, but no item has run.
    const hasJustRun =
      (ending?.at ?? 0) >= startedAt && (await manifests.getJournals(workspace).readChangeTime()) >= startedAt;
    return {
      job,
      isOpen,
      hasJustRun,
      isFirst: series?.isFirst,
      log: ending?.log,
      workspace,
      localRecord: { ...localRecord, job },
    };
  }

  /** Returns the state of a job. If it has ended, no remote part changes a file for it afterwards. */
  async #settle(workspace: string): Promise<'open' | 'ended' | 'unknown'> {
    const { client, manifests } = this.context;
    const manifest = await this.#awaitSubmission(workspace);
    if (manifest === undefined) return 'ended';
    if ((await this.#watch.observe(manifest)) === 'gone') await stopAbandonedJob(this.context, manifest);
    const job = (await manifests.readManifest(workspace))?.job;
    if (job === undefined) return 'ended';
    const view = await findJob(this.context, job);
    if (view === undefined || isOutdated(view)) return 'unknown';
    if (!isJobEnded(view.state)) return 'open';
    await endManifest(manifests, workspace, toEnding(view, client.clock.now()));
    return 'ended';
  }

  /** Waits while another command submits the job, because only then are its items known. Returns its manifest, unless it has ended. */
  async #awaitSubmission(workspace: string): Promise<WorkspaceManifest | undefined> {
    const { client, manifests, signal, note } = this.context;
    const cancelNote = client.clock.callAfter(explainAfterMs, () =>
      note('waiting until another run of this command has sent its items'),
    );
    try {
      for (; ; await sleep(client.clock, pollMs, signal)) {
        signal.throwIfAborted();
        const manifest = await manifests.readManifest(workspace);
        if (manifest === undefined || manifest.job !== undefined || (await this.#watch.observe(manifest)) !== 'present')
          return manifest;
      }
    } finally {
      cancelNote();
    }
  }
}
