import type { Range } from '@das/contracts';
import {
  type Accepted,
  type FoundJournal,
  type JournalRecord,
  concernsPart,
  formatJournal,
  listRemainingRecords,
  parseJournal,
} from '@das/execution';
import type { Rng } from '@das/kernel';

/** The journal of one attempt, and its fence. */
export class JournalFile {
  isFenced = false;
  text = formatJournal([]);

  /** `isFlushed`: a power cut loses no record. */
  constructor(
    readonly name: string,
    readonly range: Range,
    public isFlushed: boolean,
  ) {}

  append(record: JournalRecord): void {
    this.text = this.text.slice(0, -formatJournal([]).length) + formatJournal([record]);
  }

  /** Removes the records that the store has accepted. */
  shorten(accepted: Accepted): void {
    const remaining = listRemainingRecords(parseJournal(this.text), accepted);
    if (remaining !== undefined) [this.text, this.isFlushed] = [formatJournal(remaining), true];
  }
}

/** The folder with the journals of one workspace, on the disk of the submitter. */
export class JournalFolder {
  /** The machine of the submitter has lost its power since the submission. */
  hasRestarted = false;
  hasLostRecords = false;
  readonly #files = new Set<JournalFile>();

  create(name: string, { from, to }: Range, isFlushed: boolean): JournalFile {
    const file = new JournalFile(name, { from, to }, isFlushed);
    this.#files.add(file);
    return file;
  }

  /** Returns the other journals that can contain items of `own`. */
  listRivals(own: JournalFile): JournalFile[] {
    return [...this.#files].filter((file) => file !== own && concernsPart({ ...file.range, age: 0 }, own.range));
  }

  /** Each journal that was not flushed can lose its end, or vanish. */
  cutPower(rng: Rng): void {
    this.hasRestarted = true;
    for (const file of this.#files) {
      if (file.isFlushed || rng() < 0.2) continue;
      this.hasLostRecords = true;
      if (rng() < 0.3) this.#files.delete(file);
      else file.text = file.text.slice(0, Math.floor(rng() * file.text.length));
    }
  }
}

export const readJournal = ({ name, range, text }: JournalFile): FoundJournal => ({
  ...parseJournal(text),
  ...range,
  name,
  age: 0,
});
