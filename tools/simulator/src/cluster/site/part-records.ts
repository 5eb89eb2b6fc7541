import type { Assignment, CommitRequest } from '@das/contracts';
import type { PartOutcome } from '@das/executor-core';

/** Output rows with their bytes, in the format of the real executor. */
export interface Output {
  readonly rows: CommitRequest['rows'];
  readonly raw: Uint8Array;
}

/** The result of a worker. */
export interface Worked {
  readonly outcome: PartOutcome;
  readonly output: Output;
  readonly sealed?: { readonly items: number };
}

interface PartRecord {
  readonly assignment: Assignment;
  readonly worked: Worked;
}

const toKey = ({ job, generation, part }: Assignment): string => `${job} ${generation} ${part}`;

/** The records of the parts that remote nodes have returned, and their tombstones (ADR 28). */
export class PartRecords {
  readonly #records = new Map<string, PartRecord>();
  /** For each part, the latest attempt that has begun. */
  readonly #tombstones = new Map<string, number>();

  has(assignment: Assignment): boolean {
    return this.#records.has(toKey(assignment));
  }

  /** Returns false if the attempt is fenced, or if another run of it has a record. */
  record(assignment: Assignment, worked: Worked): boolean {
    const key = toKey(assignment);
    if ((this.#tombstones.get(key) ?? 0) > assignment.attempt || this.#records.has(key)) return false;
    this.#records.set(key, { assignment, worked });
    return true;
  }

  /** Fences the earlier attempts of a part. Returns the results that it must commit instead of a run. */
  takeOver(assignment: Assignment): Worked | undefined {
    const key = toKey(assignment);
    this.#tombstones.set(key, Math.max(assignment.attempt, this.#tombstones.get(key) ?? 0));
    return this.#records.get(key)?.worked;
  }

  list(): Assignment[] {
    return [...this.#records.values()].map(({ assignment }) => assignment);
  }
}
