import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, join, relative } from 'node:path';
import process from 'node:process';
import { parseProcessStat } from '@das/kernel';
import { encodeExactly } from '@das/bundles';
import { createFileSync } from '@das/atomic-fs';
import { createId } from '@das/platform/basics';
import { stagedPrefix } from '@das/path-rules';
import type { ManifestFolder } from '@das/local-workspaces';

const getFolder = (manifests: ManifestFolder): string => join(manifests.path, 'staging');
const toDigest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);
const getPrefix = (journal: string): string => `${stagedPrefix}${toDigest(journal)}-`;

/** The staged files of one attempt. */
export interface Stage {
  toPath(folder: string, index: number): string;
  /** Returns the name for the file of its progress. `record` is the file that will have the plan. @throws file system errors. */
  begin(record: string): string;
  /** Deletes the file of progress, because the plan was not recorded. */
  cancel(): void;
}

/** Returns a text that differs for all processes that ever have this ID. Returns undefined if none runs. */
function identifyProcess(pid: string): string | undefined {
  try {
    const { state, startTime: startedAt } = parseProcessStat(readFileSync(`/proc/${pid}/stat`, 'utf8'));
    return state === 'Z'
      ? undefined
      : toDigest(`${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')}${startedAt}`);
  } catch {
    return undefined;
  }
}

/** Lists the folders in which one file service has created temporary files, so that another process can delete them after a kill. */
export class StagingJournal {
  readonly #name = [toDigest(hostname()), process.pid, identifyProcess('self'), createId()].join('.');
  readonly #prefix = getPrefix(this.#name);
  readonly #folders = new Set<string>();
  #count = 0;
  #file: string | undefined;

  /** `records` is the folder with the records of the job. It is the first entry of the journal. */
  constructor(
    private readonly manifests: ManifestFolder,
    private readonly records: string,
  ) {}

  /** Returns the names for the staged files of one attempt. */
  createStage(): Stage {
    const name = `${this.#prefix}${this.#count++}`;
    let progress: string | undefined;
    return {
      toPath: (folder, index) => join(folder, `${name}.${index}`),
      begin: (record) => {
        this.#create();
        return (progress = `${name}@${basename(record)}`);
      },
      cancel: () => void (progress && rmSync(join(this.manifests.replays, progress), { force: true })),
    };
  }

  /** Must be called before a folder gets a staged file. @throws file system errors. */
  addFolder(folder: string): void {
    if (this.#folders.has(folder)) return;
    const file = this.#create();
    // The leading separator ends an entry that a full disk has cut off.
    appendFileSync(file, encodeExactly(`\0${folder}`), { flush: true });
    this.#folders.add(folder);
  }

  /** Deletes the temporary files that remain, and the journal. */
  clear(): void {
    clearJournal(this.manifests, this.#name);
  }

  #create(): string {
    if (this.#file !== undefined) return this.#file;
    const file = join(getFolder(this.manifests), this.#name);
    mkdirSync(getFolder(this.manifests), { recursive: true, mode: 0o700 });
    // A full disk can have left an incomplete file.
    rmSync(file, { force: true });
    createFileSync(file, relative(this.manifests.path, this.records));
    return (this.#file = file);
  }
}

/** Deletes the temporary files of the killed file services of this machine. Machines can share a home. @throws file system errors. */
export function removeStagedLeftovers(manifests: ManifestFolder): void {
  for (const name of existsSync(getFolder(manifests)) ? readdirSync(getFolder(manifests)) : []) {
    const [host, pid = '', identity] = name.split('.');
    if (host === toDigest(hostname()) && identifyProcess(pid) !== identity) clearJournal(manifests, name);
  }
}

/**
 * Deletes the files of progress whose plans were not recorded, and returns the stages of the others. The record of a replay that has begun
 * can be deleted already.
 */
function cancelUnrecorded(manifests: ManifestFolder, prefix: string, records: string): Set<string> {
  const hasContent = (file: string): boolean => Boolean(statSync(file, { throwIfNoEntry: false })?.size);
  const recorded = new Set<string>();
  for (const name of existsSync(manifests.replays) ? readdirSync(manifests.replays) : []) {
    if (!name.startsWith(prefix)) continue;
    const [stage = '', record = ''] = name.split('@');
    const file = join(manifests.replays, name);
    if (hasContent(file) || hasContent(join(manifests.path, records, record))) recorded.add(stage);
    else rmSync(file, { force: true });
  }
  return recorded;
}

function clearJournal(manifests: ManifestFolder, name: string): void {
  const file = join(getFolder(manifests), name);
  const prefix = getPrefix(name);
  try {
    // Latin-1 keeps all bytes of a path.
    const [records = '', ...folders] = readFileSync(file, 'latin1').split('\0');
    const recorded = cancelUnrecorded(manifests, prefix, records);
    const isRecorded = (entry: string): boolean => recorded.has(entry.replace(/\.\d+$/, ''));
    for (const folder of folders) {
      const toBytes = (entry: string): Buffer => Buffer.from(`${folder}/${entry}`, 'latin1');
      for (const entry of existsSync(toBytes('.')) ? readdirSync(toBytes('.'), 'latin1') : [])
        if (entry.startsWith(prefix) && !isRecorded(entry)) rmSync(toBytes(entry), { force: true });
    }
    rmSync(file, { force: true });
  } catch {
    // The journal does not exist, or it remains for the next service. A broken disk of one job must not stop the others.
  }
}
