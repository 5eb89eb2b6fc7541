/*
 * The records of the parts that copies have returned (ADR 107). With its record, a part has ended, even if its node dies before the commit.
 *
 * Each attempt has one name, and the first process that creates this name decides. The file service links its record there. A successor
 * creates an empty file there, which is the fence. Both calls are atomic, also on a network file system.
 */
import { constants } from 'node:fs';
import { copyFile, link, mkdir, open, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { JobAttempt, Range } from '@das/contracts';
import { flushFolder, replaceContendedFile } from '@das/durable';
import { ignoreMissing } from '@das/kernel';
import { createId } from '@das/platform/basics';
import { type JournalFolder, recordsFolder } from './journal-folder.js';

/** The results that the service has received so far. */
const draft = '.draft';
/** A copy of the draft, which gets the plan. A node can still append to the draft, and must never write a plan. */
const sealed = `.sealed${draft}`;
/** The replay has ended. The file is empty, or has the text of the failure. */
const outcome = '.outcome';
/** `GENERATION.PART.ATTEMPT`. */
const namePattern = /^\d+\.(\w+:(\d+)-(\d+)(?:~\d+)?)\.\d+$/;
/** The cluster chooses the parts and the numbers of their attempts. Without a limit, a hostile one could use up the inodes of the home. */
const fencesMax = 100_000;

const toName = ({ generation, part, attempt }: JobAttempt): string => `${generation}.${part}.${attempt}`;

/** Resolves with false if the name exists, or if its source or its folder is gone. */
const tryCreate = (creating: Promise<void>): Promise<boolean> =>
  creating.then(
    () => true,
    (error: NodeJS.ErrnoException) => (error.code === 'EEXIST' ? false : (ignoreMissing(error) ?? false)),
  );

/** The record of one attempt: its results, and then a line with the plan of its replay. All methods throw file system errors. */
export class PartRecord {
  constructor(
    private readonly folder: string,
    readonly name: string,
    private readonly isJobOpen: () => Promise<boolean>,
  ) {}

  get path(): string {
    return join(this.folder, this.name);
  }

  /** Returns which process has created the name of the attempt, if any. */
  async readDecision(): Promise<'recorded' | 'fenced' | undefined> {
    const stats = await stat(this.path).catch(ignoreMissing);
    return stats && (stats.size > 0 ? 'recorded' : 'fenced');
  }

  /** Returns the size of the results that have arrived (bytes). */
  async countSavedBytes(): Promise<number> {
    return (await stat(this.path + draft).catch(ignoreMissing))?.size ?? 0;
  }

  /** Adds results. The offset 0 begins a new draft. */
  async save(offset: number, bytes: Uint8Array): Promise<void> {
    if (offset === 0) await mkdir(this.folder, { recursive: true, mode: 0o700 });
    if (offset === 0) await this.discard();
    await writeFile(this.path + draft, bytes, { flag: 'a', mode: 0o600 });
  }

  /** Stores the plan and the results durably. Returns false if the attempt is fenced, or if its job has ended. */
  async record(plan: unknown): Promise<boolean> {
    const copy = this.path + sealed;
    await rm(copy, { force: true });
    if (!(await tryCreate(copyFile(this.path + draft, copy, constants.COPYFILE_EXCL)))) return false;
    const file = await open(copy, constants.O_WRONLY | constants.O_APPEND).catch(ignoreMissing);
    if (file === undefined) return false;
    await file
      .appendFile(`\n${JSON.stringify(plan)}`)
      .then(() => file.sync())
      .finally(() => file.close());
    // The end of a job erases the proof, and a successor deletes the draft. Both then delete the copy. So they either prevent the link,
    // or find the record.
    const isLive = (await this.countSavedBytes()) > 0 && (await this.isJobOpen());
    const isRecorded = isLive && (await tryCreate(link(copy, this.path)));
    if (isRecorded) await flushFolder(this.folder);
    await this.discard();
    return isRecorded;
  }

  /** Marks the replay as ended. `failure` describes the state of the files if a step could not be made. */
  finish(failure = ''): Promise<void> {
    return replaceContendedFile(this.path + outcome, failure, createId());
  }

  /** Returns undefined until the replay has ended. */
  async readOutcome(): Promise<{ readonly failure?: string } | undefined> {
    const failure = await readFile(this.path + outcome, 'utf8').catch(ignoreMissing);
    return failure === undefined ? undefined : { ...(failure !== '' && { failure }) };
  }

  async read(): Promise<{ readonly results: Buffer; readonly plan: unknown }> {
    const bytes = await readFile(this.path);
    const end = bytes.lastIndexOf('\n');
    return { results: bytes.subarray(0, end), plan: JSON.parse(bytes.toString('utf8', end + 1)) };
  }

  /** Deletes the results that have no record. */
  async discard(): Promise<void> {
    for (const ending of [draft, sealed]) await rm(this.path + ending, { force: true });
  }

  /** The record goes first, because a record without an outcome would be replayed. */
  async delete(): Promise<void> {
    for (const ending of ['', outcome]) await rm(this.path + ending, { force: true });
  }
}

/** A record, as its name describes it. */
export interface ListedRecord extends Range {
  readonly record: PartRecord;
  readonly part: string;
}

/** The records of one job. All methods throw file system errors. */
export class PartRecords {
  readonly #path: string;
  #fences = 0;

  constructor(
    journals: JournalFolder,
    private readonly isJobOpen: () => Promise<boolean>,
  ) {
    this.#path = join(journals.path, recordsFolder);
  }

  get(attempt: JobAttempt): PartRecord {
    return new PartRecord(this.#path, toName(attempt), this.isJobOpen);
  }

  /** Fences the earlier attempts of a part, and returns the record if one of them has made it. */
  async takeOver(successor: JobAttempt): Promise<PartRecord | undefined> {
    const fences = this.#fences + successor.attempt - 1;
    if (fences > fencesMax)
      throw Object.assign(new Error(`the job has repeated more than ${fencesMax} attempts`), { code: 'EDQUOT' });
    this.#fences = fences;
    if (successor.attempt > 1) await mkdir(this.#path, { recursive: true, mode: 0o700 });
    for (let attempt = 1; attempt <= successor.attempt; attempt += 1) {
      const record = this.get({ ...successor, attempt });
      // A node that has restarted gets the same attempt again. Without its draft, the first run cannot make a record.
      await record.discard();
      if (attempt < successor.attempt) await tryCreate(writeFile(record.path, '', { flag: 'wx', mode: 0o600 }));
      if ((await record.readDecision()) === 'recorded') return record;
    }
    return undefined;
  }

  async list(): Promise<ListedRecord[]> {
    const listed: ListedRecord[] = [];
    for (const name of await this.#listNames()) {
      const [, part, from, to] = namePattern.exec(name) ?? [];
      const record = new PartRecord(this.#path, name, this.isJobOpen);
      if (part !== undefined && (await record.readDecision()) === 'recorded')
        listed.push({ record, part, from: Number(from), to: Number(to) });
    }
    return listed;
  }

  /** Fences all attempts. The proof of the job must be erased already. */
  async discardDrafts(): Promise<void> {
    for (const name of await this.#listNames())
      if (name.endsWith(draft)) await rm(join(this.#path, name), { force: true });
  }

  async #listNames(): Promise<string[]> {
    return (await readdir(this.#path).catch(ignoreMissing)) ?? [];
  }
}
