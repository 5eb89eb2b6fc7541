/*
 * The records of the parts that remote nodes have returned (ADR 28). With its record, a part has ended, even if its node dies before the commit.
 *
 * Each attempt has one name, and the first process that creates this name decides. The file service links its record there. A successor
 * creates an empty file there, which is a tombstone. Both calls are atomic, also on a network file system.
 */
import { closeSync, constants, linkSync, mkdirSync, openSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { mkdir, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { JobAttempt, Range } from '@das/contracts';
import { replaceContendedFile } from '@das/atomic-fs';
import { ignoreMissing, tryOr } from '@das/kernel';
import { createId } from '@das/platform/basics';
import type { ReplayPlan } from '../core/replay-steps.js';

const draft = '.draft';
/** This file describes the state of the files after a step of the replay has failed. */
const failed = '.failure';
/** `GENERATION.PART.ATTEMPT`. */
const namePattern = /^\d+\.(\w+:(\d+)-(\d+)(?:~\d+)?)\.\d+$/;
/** The cluster chooses the parts and the numbers of their attempts. Without a limit, a hostile one could use up the inodes of the home. */
const tombstonesMax = 100_000;

const toName = ({ generation, part, attempt }: JobAttempt): string => `${generation}.${part}.${attempt}`;

/** Throws unless the name exists, or its source or its folder was deleted. */
function ignoreLostRace(error: unknown): void {
  if (!['EEXIST', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
}

/** The paths that the records of one job need. */
export interface RecordPlaces {
  readonly folder: string;
  /** Exists until the job ends. */
  readonly manifest: string;
  /** The folder with the files of progress. */
  readonly replays: string;
}

/** The record of one attempt: its results, and then a line with the plan of its replay. All methods throw file system errors. */
export class PartRecord {
  readonly path: string;

  constructor(
    private readonly places: RecordPlaces,
    name: string,
  ) {
    this.path = `${places.folder}/${name}`;
  }

  /** Returns which process has created the name of the attempt, if any. */
  readDecision(): 'recorded' | 'fenced' | undefined {
    const stats = statSync(this.path, { throwIfNoEntry: false });
    return stats && (stats.size > 0 ? 'recorded' : 'fenced');
  }

  /** Makes a flushed draft the record. Returns false if the attempt is decided, or if its job has ended. */
  adopt({ path }: RecordDraft): boolean {
    // The end of a job erases the manifest, and then deletes the drafts. So it either prevents the link, or finds the record.
    if (statSync(this.places.manifest, { throwIfNoEntry: false }) === undefined) return false;
    try {
      linkSync(path, this.path);
    } catch (error) {
      // A network file system can report an error for a link that it has made.
      if (statSync(path, { throwIfNoEntry: false })?.nlink !== 2) return (ignoreLostRace(error), false);
    }
    return true;
  }

  /** Records that a step of the replay has failed. */
  markFailed(failure: string): Promise<void> {
    return replaceContendedFile(this.path + failed, failure, createId());
  }

  /** Returns undefined until the replay has ended. */
  async readOutcome(): Promise<{ readonly failure?: string } | undefined> {
    const failure = await readFile(this.path + failed, 'utf8').catch(ignoreMissing);
    if (failure !== undefined) return { failure };
    const { plan } = (await this.read().catch(ignoreMissing)) ?? {};
    return plan && (await stat(join(this.places.replays, plan.progress)).catch(ignoreMissing)) ? undefined : {};
  }

  async read(): Promise<{ readonly results: Buffer; readonly plan: ReplayPlan }> {
    const bytes = await readFile(this.path);
    const end = bytes.lastIndexOf('\n');
    return { results: bytes.subarray(0, end), plan: JSON.parse(bytes.toString('utf8', end + 1)) as ReplayPlan };
  }

  /** Never throws, because a record that stays costs only space. */
  delete(): void {
    tryOr(() => unlinkSync(this.path), undefined);
  }
}

/** The file that becomes a record. Its name is unique, so no other request can add a forged plan to it. */
export class RecordDraft {
  readonly path: string;
  bytes = 0;
  #exists = false;

  constructor(readonly record: PartRecord) {
    this.path = `${record.path}.${createId()}${draft}`;
  }

  /** @throws file system errors. */
  append(bytes: Uint8Array): void {
    if (!this.#exists) mkdirSync(dirname(this.path), { recursive: true, mode: 0o700 });
    const flags = constants.O_WRONLY | constants.O_APPEND | (this.#exists ? 0 : constants.O_CREAT);
    const file = openSync(this.path, flags, 0o600);
    this.#exists = true;
    try {
      writeFileSync(file, bytes);
    } finally {
      closeSync(file);
    }
    this.bytes += bytes.length;
  }

  /** Completes the draft. @throws file system errors. */
  addPlan(plan: ReplayPlan): void {
    this.append(Buffer.from(`\n${JSON.stringify(plan)}`));
  }

  /** Never throws. The end of the job deletes a draft that stays. */
  discard(): void {
    tryOr(() => unlinkSync(this.path), undefined);
  }
}

/** A record, as its name describes it. */
export interface ListedRecord extends Range {
  readonly record: PartRecord;
  readonly part: string;
}

/** The records of one job. All methods throw file system errors. */
export class PartRecords {
  #tombstones = 0;

  constructor(readonly places: RecordPlaces) {}

  get(attempt: JobAttempt): PartRecord {
    return new PartRecord(this.places, toName(attempt));
  }

  /**
   * Fences the earlier attempts of a part, and returns the record if one of them has made it. A node that has restarted gets the same attempt
   * again. So a local successor, which needs no record, also fences its own attempt.
   */
  async takeOver(successor: JobAttempt, isLocal: boolean): Promise<PartRecord | undefined> {
    const tombstones = this.#tombstones + successor.attempt - 1;
    if (tombstones > tombstonesMax)
      throw Object.assign(new Error(`the job has repeated more than ${tombstonesMax} attempts`), { code: 'EDQUOT' });
    this.#tombstones = tombstones;
    await mkdir(this.places.folder, { recursive: true, mode: 0o700 });
    for (let attempt = 1; attempt <= successor.attempt; attempt += 1) {
      const record = this.get({ ...successor, attempt });
      if (isLocal || attempt < successor.attempt)
        await writeFile(record.path, '', { flag: 'wx', mode: 0o600 }).catch(ignoreLostRace);
      if (record.readDecision() === 'recorded') return record;
    }
    return undefined;
  }

  async list(): Promise<ListedRecord[]> {
    const listed: ListedRecord[] = [];
    for (const name of await this.#listNames()) {
      const [, part, from, to] = namePattern.exec(name) ?? [];
      const record = new PartRecord(this.places, name);
      if (part !== undefined && record.readDecision() === 'recorded')
        listed.push({ record, part, from: Number(from), to: Number(to) });
    }
    return listed;
  }

  /** Fences all attempts. The manifest of the job must be erased already. */
  async discardDrafts(): Promise<void> {
    for (const name of await this.#listNames())
      if (name.endsWith(draft)) await rm(join(this.places.folder, name), { force: true });
  }

  async #listNames(): Promise<string[]> {
    return (await readdir(this.places.folder).catch(ignoreMissing)) ?? [];
  }
}
