import {
  type JobCounter,
  type JobTotals,
  type UnfinishedJobs,
  durationBoundsMs,
  metricLimits,
  otherLabel,
} from '@das/contracts';

type Labels = Pick<JobTotals, 'owner' | 'name'>;

/** The totals of one user and name. All times come from the clock of the database (ms). */
export interface StoredTotals extends JobTotals {
  readonly usedAt: number;
}

/** Events of one kind that the totals do not contain yet. */
export interface Increment extends Labels {
  readonly counter: JobCounter;
  readonly amount: number;
  readonly lastAt: number;
  /** For ended jobs: the sum of their durations, and the index of the bucket to which all of them belong. Otherwise null. */
  readonly durationMs: number | null;
  readonly bucket: number | null;
}

/** An unfinished job marks its name as used only once in this time (ms), so that most scrapes write nothing. */
const markMs = 3_600_000;
const noJobs = { running: 0, waiting: 0, longestWaitMs: 0 };

/**
 * Adds events to the stored totals, within the limits for labels. Each user has the same number of places for names, so no user can take
 * the place of another one. Events without a place count under `(other)`.
 */
export class MetricTotals {
  readonly #owners = new Map<string, Map<string, StoredTotals>>();
  readonly #unfinished = new Map<string, typeof noJobs>();
  readonly #stored: ReadonlySet<StoredTotals>;

  constructor(
    stored: readonly StoredTotals[],
    private readonly now: number,
  ) {
    this.#stored = new Set(stored);
    for (const totals of stored) this.#set(totals);
  }

  addIncrement({ counter, amount, lastAt, durationMs, bucket, ...labels }: Increment): void {
    const totals = this.#findPlace(labels);
    const before = totals.counters[counter] ?? { total: 0, lastAt };
    const after = { total: before.total + amount, lastAt: Math.max(before.lastAt, lastAt) };
    this.#set({
      ...totals,
      usedAt: this.now,
      counters: { ...totals.counters, [counter]: after },
      durationMs: totals.durationMs + (durationMs ?? 0),
      durations: totals.durations.map((count, index) => (index === bucket ? count + amount : count)),
    });
  }

  addUnfinished({ running, waiting, longestWaitMs, ...labels }: UnfinishedJobs): void {
    const totals = this.#findPlace(labels);
    this.#set(this.now - totals.usedAt < markMs ? totals : { ...totals, usedAt: this.now });
    const before = this.#unfinished.get(toKey(totals)) ?? noJobs;
    this.#unfinished.set(toKey(totals), {
      running: before.running + running,
      waiting: before.waiting + waiting,
      longestWaitMs: Math.max(before.longestWaitMs, longestWaitMs),
    });
  }

  listMetrics(): (JobTotals & UnfinishedJobs)[] {
    return this.#list().map(({ usedAt: _, ...totals }) => ({
      ...totals,
      ...(this.#unfinished.get(toKey(totals)) ?? noJobs),
    }));
  }

  /** Returns what the caller must write to the database. */
  listChanges(): { changed: StoredTotals[]; removed: Labels[] } {
    return {
      changed: this.#list().filter((totals) => !this.#stored.has(totals)),
      removed: [...this.#stored].filter(({ owner, name }) => this.#owners.get(owner)?.has(name) !== true),
    };
  }

  #list(): StoredTotals[] {
    return [...this.#owners.values()].flatMap((names) => [...names.values()]);
  }

  #set(totals: StoredTotals): void {
    const names = this.#owners.get(totals.owner) ?? new Map<string, StoredTotals>();
    this.#owners.set(totals.owner, names.set(totals.name, totals));
  }

  /** Returns the totals to which the jobs with these labels belong. They are empty if they are new. */
  #findPlace(labels: Labels): StoredTotals {
    const getLastUse = (names: ReadonlyMap<string, StoredTotals>): number =>
      Math.max(...[...names.values()].map(({ usedAt }) => usedAt));
    const owner = this.#admit(this.#owners, labels.owner, metricLimits.ownersMax, getLastUse);
    const names = this.#owners.get(owner) ?? new Map<string, StoredTotals>();
    const wanted = owner === otherLabel ? otherLabel : labels.name;
    const name = this.#admit(names, wanted, metricLimits.namesPerOwnerMax, ({ usedAt }) => usedAt);
    const durations = [...durationBoundsMs.map(() => 0), 0];
    return names.get(name) ?? { owner, name, usedAt: this.now, counters: {}, durationMs: 0, durations };
  }

  /** Returns `label` if it has a place or gets one, and otherwise `(other)`. If all places are taken, frees one that is idle. */
  #admit<T>(places: Map<string, T>, label: string, max: number, getLastUse: (place: T) => number): string {
    if (label === otherLabel || places.has(label)) return label;
    const taken = [...places].filter(([key]) => key !== otherLabel);
    if (taken.length < max) return label;
    const [key, idlest] = taken.reduce((one, other) => (getLastUse(other[1]) < getLastUse(one[1]) ? other : one));
    if (this.now - getLastUse(idlest) < metricLimits.idleMs) return otherLabel;
    places.delete(key);
    return label;
  }
}

const toKey = ({ owner, name }: Labels): string => `${owner}/${name}`;
