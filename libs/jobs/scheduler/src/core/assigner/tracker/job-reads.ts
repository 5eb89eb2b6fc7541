import { type PartKind, type Range, parsePartId } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import type { ReadCause } from '../metric-events.js';

/** A request to read the range of a part. The event with the reply must contain the same object. */
export interface RangeRead {
  readonly part: PartId;
  readonly cause: ReadCause;
  readonly request: {
    readonly job: JobId;
    readonly generation: number;
    readonly range: Range & { readonly kind: PartKind };
  };
}

/** The reads in progress with which the leader corrects its version of a job. */
export class JobReads {
  #reload: { readonly cause: ReadCause; readonly changed: Set<PartId> } | undefined;
  /** The latest read for each part that is under repair. */
  readonly #repairs = new Map<PartId, RangeRead>();
  readonly repairs: ReadonlyMap<PartId, RangeRead> = this.#repairs;

  /** Set during a reload of the job. `changed` contains the parts that have changed since its start. */
  get reload(): { readonly cause: ReadCause; readonly changed: ReadonlySet<PartId> } | undefined {
    return this.#reload;
  }

  get isReloading(): boolean {
    return this.#reload !== undefined;
  }

  beginReload(cause: ReadCause): void {
    this.#reload ??= { cause, changed: new Set(this.repairs.keys()) };
  }

  abandonReload(): void {
    this.#reload = undefined;
  }

  repairAfterReload(id: PartId): void {
    this.#reload?.changed.add(id);
  }

  beginRepair(read: RangeRead): void {
    this.#repairs.set(read.part, read);
  }

  endRepair(id: PartId): void {
    this.#repairs.delete(id);
  }

  /** Returns false if a later read has replaced this one, or if its part has ended. */
  isLatest(read: RangeRead): boolean {
    return this.repairs.get(read.part) === read;
  }

  /** Returns the part under repair whose range contains this part. */
  findEnclosing(id: PartId): PartId | undefined {
    const name = parsePartId(id);
    const contains = ({ request: { range } }: RangeRead): boolean =>
      name?.kind === range.kind && name.from >= range.from && name.to <= range.to;
    return [...this.repairs.values()].find(contains)?.part;
  }
}
