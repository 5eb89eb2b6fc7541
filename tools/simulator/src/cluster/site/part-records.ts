import type { Assignment, CommitRequest, Range } from '@das/contracts';
import { type PartOutcome, type RecordedPart, findInheritance } from '@das/execution';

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

function toRecordedPart({ worked: { output } }: PartRecord): RecordedPart {
  let at = 0;
  const rows = output.rows.map((row) => ({ row, chunks: [output.raw.subarray(at, (at += row.bytes))] }));
  return { outcome: { done: [], failures: [], unfinished: [], busyMs: 0 }, rows };
}

/** The records of the parts that copies have returned, and their fences (ADR 107). */
export class PartRecords {
  readonly #records = new Map<string, PartRecord>();
  /** For each part, the latest attempt that has begun. */
  readonly #fences = new Map<string, number>();
  #inherited: PartRecord[] = [];

  has(assignment: Assignment): boolean {
    return this.#records.has(toKey(assignment));
  }

  /** Returns false if the attempt is fenced, or if another run of it has a record. */
  record(assignment: Assignment, worked: Worked): boolean {
    const key = toKey(assignment);
    if ((this.#fences.get(key) ?? 0) > assignment.attempt || this.#records.has(key)) return false;
    this.#records.set(key, { assignment, worked });
    return true;
  }

  /** Fences the earlier attempts of a part. Returns the results that it must commit instead of a run. */
  takeOver(assignment: Assignment): Worked | undefined {
    const [key, { from, attempt }] = [toKey(assignment), assignment];
    this.#fences.set(key, Math.max(attempt, this.#fences.get(key) ?? 0));
    const found = findInheritance(assignment, this.#inherited.map(toRecordedPart));
    if (found === undefined) return this.#records.get(key)?.worked;
    const [raw, to] = [Buffer.concat(found.lines.flat()), from + found.lines.length];
    const rows = to === from ? [] : [{ kind: 'map' as const, bucket: 0, from, to, seq: 0, bytes: raw.length }];
    const outcome = { done: to === from ? [] : [{ from, to }], failures: [], unfinished: found.unfinished };
    return { outcome, output: { rows, raw } };
  }

  /** Passes the records without a commit on to a retry. Returns their items. */
  inherit(isOpen: (assignment: Assignment) => boolean): Range[] {
    this.#inherited = [...this.#records.values()].filter(({ assignment }) => isOpen(assignment));
    return this.#inherited.map(({ assignment: { from, to } }) => ({ from, to }));
  }
}
