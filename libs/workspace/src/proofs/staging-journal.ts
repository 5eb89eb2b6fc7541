import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { encodeExactly } from '@das/bundles';
import { createFileSync } from '@das/durable';
import { tryOr } from '@das/kernel';
import { createId } from '@das/platform/basics';
import { stagedPrefix } from '../core/copies/zones.js';
import type { ProofFolder } from './proof-folder.js';

const getFolder = (proofs: ProofFolder): string => join(proofs.path, 'staging');
const toDigest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);
const getPrefix = (journal: string): string => `${stagedPrefix}${toDigest(journal)}-`;

/** Returns the file that exists from just before the record of a stage until its replay is complete. It has the path of the record, a zero byte, and one byte for each batch that has begun. */
export const getProgressFile = (proofs: ProofFolder, stage: string): string => join(proofs.path, 'replays', stage);

/** Returns the file whose lock all replays of the user share. @throws file system errors. */
export function getReplayLock(proofs: ProofFolder): string {
  mkdirSync(join(proofs.path, 'replays'), { recursive: true, mode: 0o700 });
  return join(proofs.path, 'replays', 'lock');
}

/** The staged files of one attempt. */
export interface Stage {
  readonly name: string;
  toPath(folder: string, index: number): string;
  /** Creates the file of its progress. `record` is the file that will have the plan. @throws file system errors. */
  begin(record: string): void;
  /** Undoes `begin`, because the plan was not recorded. */
  cancel(): void;
}

/** Returns a text that differs for all processes that ever have this ID. Returns undefined if none runs. */
function identifyProcess(pid: string): string | undefined {
  try {
    const status = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const [state, ...fields] = status.slice(status.lastIndexOf(')') + 2).split(' ');
    const startedAt = fields[18];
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

  constructor(private readonly proofs: ProofFolder) {}

  /** Returns the names for the staged files of one attempt. */
  createStage(): Stage {
    const name = `${this.#prefix}${this.#count++}`;
    const progress = getProgressFile(this.proofs, name);
    return {
      name,
      toPath: (folder, index) => join(folder, `${name}.${index}`),
      begin: (record) => {
        this.#create();
        createFileSync(progress, `${record}\0`);
      },
      cancel: () => rmSync(progress, { force: true }),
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
    clearJournal(this.proofs, this.#name);
  }

  #create(): string {
    const file = join(getFolder(this.proofs), this.#name);
    mkdirSync(getFolder(this.proofs), { recursive: true, mode: 0o700 });
    createFileSync(file, '');
    return file;
  }
}

/** Deletes the temporary files of the killed file services of this machine. Machines can share a home. @throws file system errors. */
export function removeStagedLeftovers(proofs: ProofFolder): void {
  for (const name of existsSync(getFolder(proofs)) ? readdirSync(getFolder(proofs)) : []) {
    const [host, pid = '', identity] = name.split('.');
    if (host === toDigest(hostname()) && identifyProcess(pid) !== identity) clearJournal(proofs, name);
  }
}

/** Deletes the files of progress whose plans were not recorded. The record of a replay that has begun can be deleted already. */
function cancelUnrecorded(proofs: ProofFolder, prefix: string): void {
  const stages = tryOr(() => readdirSync(getProgressFile(proofs, '.')), []).filter((stage) => stage.startsWith(prefix));
  for (const file of stages.map((stage) => getProgressFile(proofs, stage))) {
    const [record = '', begun = ''] = readFileSync(file, 'utf8').split('\0');
    if (begun === '' && !statSync(record, { throwIfNoEntry: false })?.size) rmSync(file, { force: true });
  }
}

function clearJournal(proofs: ProofFolder, name: string): void {
  const [file, prefix] = [join(getFolder(proofs), name), getPrefix(name)];
  const isRecorded = (entry: string): boolean => existsSync(getProgressFile(proofs, entry.replace(/\.\d+$/, '')));
  try {
    cancelUnrecorded(proofs, prefix);
    // Latin-1 keeps all bytes of a path.
    for (const folder of readFileSync(file, 'latin1').split('\0').slice(1)) {
      const toBytes = (entry: string): Buffer => Buffer.from(`${folder}/${entry}`, 'latin1');
      for (const entry of existsSync(toBytes('.')) ? readdirSync(toBytes('.'), 'latin1') : [])
        if (entry.startsWith(prefix) && !isRecorded(entry)) rmSync(toBytes(entry), { force: true });
    }
    rmSync(file, { force: true });
  } catch {
    // The journal does not exist, or it remains for the next service. A broken disk of one job must not stop the others.
  }
}
