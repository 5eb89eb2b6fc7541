import type { Range } from '@das/contracts';
import {
  type Accepted,
  type FoundJournal,
  type JournalRecord,
  concernsPart,
  formatJournal,
  listRemainingRecords,
  parseJournal,
} from '@das/local-workspaces';
import type { Rng } from '@das/kernel';

/** The journal of one attempt, and its stop file. */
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
}

/** The folder with the journals of one workspace, on the disk of the submitter. */
export class JournalFolder {
  hasLostRecords = false;
  readonly #files = new Set<JournalFile>();

  create(name: string, { from, to }: Range, isFlushed: boolean): JournalFile {
    const file = new JournalFile(name, { from, to }, isFlushed);
    this.#files.add(file);
    return file;
  }

  /** Returns the other journals that can contain items of `own`. */
  listConflictingJournals(own: JournalFile): JournalFile[] {
    return [...this.#files].filter((file) => file !== own && concernsPart(file.range, own.range));
  }

  /** Fences and reads all journals, as the client of a retry does. The retry begins without journals. */
  takeAll(): FoundJournal[] {
    const files = [...this.#files];
    this.#files.clear();
    for (const file of files) file.isFenced = true;
    return files.map(readJournal);
  }

  /** Removes the records that the store has accepted, and the journal if nothing else remains. */
  shorten(file: JournalFile, accepted: Accepted, continuesOthers: boolean): void {
    const remaining = listRemainingRecords(parseJournal(file.text), accepted);
    if (remaining?.length === 1 && !continuesOthers) this.#files.delete(file);
    else if (remaining !== undefined) {
      file.text = formatJournal(remaining);
      file.isFlushed = true;
    }
  }

  /** Each journal that was not flushed can lose its end, or all of its text. */
  cutPower(rng: Rng): void {
    for (const file of this.#files) {
      if (file.isFlushed || rng() < 0.2) continue;
      this.hasLostRecords = true;
      file.text = file.text.slice(0, rng() < 0.3 ? 0 : Math.floor(rng() * file.text.length));
    }
  }
}

export const readJournal = ({ name, range, text }: JournalFile): FoundJournal => ({
  ...parseJournal(text),
  ...range,
  name,
});
