import {
  getOpenInput,
  isSandboxed,
  listBlocks,
  loadJobs,
  loadParts,
  type JobRecord,
  type NodeFit,
  type OpenPart,
  type Waiting,
  type ReplyOf,
  knownNewOptions,
  wakeJobs,
} from '@das/contracts';
import type { LoadedJob } from '@das/scheduler';
import type { JobId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';

/** Size of the stored input of a job. */
interface StoredSize {
  readonly generation: number;
  /** Number of the last block whose size is included. */
  readonly no: number;
  readonly items: number;
  readonly bytes: number;
}

/** Maximum number of pages per load, so that a faulty reply cannot cause an endless loop. The store limits the size of a page. */
const pagesMax = 100_000;

const known = knownNewOptions.length > 0 && { newOptions: [...knownNewOptions] };
const isReadable = ({ record }: LoadedJob): boolean => record.isUnreadable !== true;

/**
 * Reads jobs from the store for the leader.
 * Needs about 0.7 kB of memory for each open part of the job that is being read (bench/recovery.mjs). The number of open parts is limited
 * by the slots and the parts that wait for a retry.
 * @throws Fault if the store is unavailable.
 */
export class JobLoader {
  /** Cached size of the stored input by job, to calculate the mean size of an item. Later reads only add the sizes of new blocks. */
  readonly #sizes = new Map<JobId, StoredSize>();
  readonly #unreadable = new Set<JobId>();
  /** The cached jobs that no page of the current poll has listed. */
  #unlisted = new Set<JobId>();

  constructor(private readonly bus: ServiceBus) {}

  /** Returns the jobs that this leader has skipped, with the reason for their owners. */
  listSkipped(): { readonly job: JobId; readonly waiting: Waiting }[] {
    const text = 'The leader cannot read it; upgrade the control nodes, or cancel the job.';
    return [...this.#unreadable].map((job) => ({ job, waiting: { code: 'leader', text } }));
  }

  #selectReadable(jobs: readonly LoadedJob[]): LoadedJob[] {
    for (const job of jobs) if (!isReadable(job)) this.#unreadable.add(job.record.spec.job);
    return jobs.filter(isReadable);
  }

  /** Returns a page of the readable jobs that have not ended, and the position of the next page. The last page removes outdated caches. */
  async readJobs(after?: JobId, isUrgent?: true): Promise<{ jobs: LoadedJob[]; next: JobId | undefined }> {
    const { body } = await this.bus.request(loadJobs, {
      ...known,
      ...(after !== undefined && { after }),
      ...(isUrgent && { isUrgent }),
    });
    if (after === undefined) this.#unlisted = new Set([...this.#sizes.keys(), ...this.#unreadable]);
    for (const { record } of body.jobs) {
      this.#unlisted.delete(record.spec.job);
      this.#unreadable.delete(record.spec.job);
    }
    const next = body.more ? body.jobs.at(-1)?.record.spec.job : undefined;
    for (const job of next === undefined && !isUrgent ? this.#unlisted : []) {
      this.#sizes.delete(job);
      this.#unreadable.delete(job);
    }
    return { jobs: this.#selectReadable(body.jobs), next };
  }

  /** Returns a page of the readable jobs whose start is near. */
  async wakeJobs(): Promise<ReplyOf<typeof wakeJobs>> {
    const { body } = await this.bus.request(wakeJobs, { ...known }, { once: true });
    return { jobs: this.#selectReadable(body.jobs), more: body.more };
  }

  async readJob(job: JobId): Promise<LoadedJob | undefined> {
    const { body } = await this.bus.request(loadJobs, { ...known, job });
    return this.#selectReadable(body.jobs)[0];
  }

  /** Returns the open parts of a job with their live attempts, and the states of its nodes. */
  async readParts({ record, counts }: LoadedJob): Promise<{ parts: OpenPart[]; fits: NodeFit[] }> {
    const parts: OpenPart[] = [];
    const fits: NodeFit[] = [];
    // Only a job with an extension has stored states of nodes.
    if (counts.open === 0 && isSandboxed(record.spec)) return { parts, fits };
    for (let page = 0; page < pagesMax; page += 1) {
      const after = parts.at(-1)?.part;
      const request = {
        job: record.spec.job,
        generation: record.generation,
        after,
      };
      const { body } = await this.bus.request(loadParts, request);
      parts.push(...body.parts);
      fits.push(...(body.fits ?? []));
      if (!body.more || body.parts.length === 0) break;
    }
    return { parts, fits };
  }

  /**
   * Returns the mean size of an item in bytes. Returns 0 if the items are not stored, as for a range, or if the job has fewer than two
   * items.
   */
  async readBytesPerItem(record: JobRecord): Promise<number> {
    const { spec, generation, items } = record;
    if (getOpenInput(spec) !== undefined) return this.#readWaitingBytesPerItem(record);
    if (spec.input.kind === 'range' || spec.input.kind === 'none' || items < 2) return 0;
    const known = this.#sizes.get(spec.job);
    let size: StoredSize = known?.generation === generation ? known : { generation, no: -1, items: 0, bytes: 0 };
    for (let page = 0; page < pagesMax && size.items < items; page += 1) {
      const { body } = await this.bus.request(listBlocks, { job: spec.job, generation, after: size.no });
      for (const block of body.blocks) {
        size = { generation, no: block.no, items: block.to, bytes: size.bytes + block.bytes };
      }
      if (!body.more || body.blocks.length === 0) break;
    }
    this.#sizes.set(spec.job, size);
    return size.items === 0 ? 0 : size.bytes / size.items;
  }

  /** An open job can have millions of blocks. So only the next items without a part count. A block has the number of its first item. */
  async #readWaitingBytesPerItem({ spec: { job }, generation, cut, items }: JobRecord): Promise<number> {
    if (cut >= items) return 0;
    const { blocks } = (await this.bus.request(listBlocks, { job, generation, after: cut - 1 })).body;
    return Math.max(0, ...blocks.map(({ from, to, bytes }) => bytes / (to - from)));
  }
}
