import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { encodeExactly } from '@das/bundles';
import { createFileSync } from '@das/durable';
import { createId } from '@das/platform/basics';
import { stagedPrefix } from '../core/copies/zones.js';
import type { ProofFolder } from './proof-folder.js';

const getFolder = (proofs: ProofFolder): string => join(proofs.path, 'staging');
const toDigest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);
const getPrefix = (journal: string): string => `${stagedPrefix}${toDigest(journal)}-`;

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

  /** Returns the path for a new temporary file in a folder. @throws file system errors. */
  createPath(folder: string): string {
    if (!this.#folders.has(folder)) {
      const file = join(getFolder(this.proofs), this.#name);
      mkdirSync(getFolder(this.proofs), { recursive: true, mode: 0o700 });
      createFileSync(file, '');
      // The leading separator ends an entry that a full disk has cut off.
      appendFileSync(file, encodeExactly(`\0${folder}`), { flush: true });
      this.#folders.add(folder);
    }
    return join(folder, `${this.#prefix}${this.#count++}`);
  }

  /** Deletes the temporary files that remain, and the journal. */
  clear(): void {
    clearJournal(this.proofs, this.#name);
  }
}

/** Deletes the temporary files of the killed file services of this machine. Machines can share a home. @throws file system errors. */
export function removeStagedLeftovers(proofs: ProofFolder): void {
  for (const name of existsSync(getFolder(proofs)) ? readdirSync(getFolder(proofs)) : []) {
    const [host, pid = '', identity] = name.split('.');
    if (host === toDigest(hostname()) && identifyProcess(pid) !== identity) clearJournal(proofs, name);
  }
}

function clearJournal(proofs: ProofFolder, name: string): void {
  const [file, prefix] = [join(getFolder(proofs), name), getPrefix(name)];
  try {
    // Latin-1 keeps all bytes of a path.
    for (const folder of readFileSync(file, 'latin1').split('\0').slice(1)) {
      const toBytes = (entry: string): Buffer => Buffer.from(`${folder}/${entry}`, 'latin1');
      for (const entry of existsSync(toBytes('.')) ? readdirSync(toBytes('.'), 'latin1') : [])
        if (entry.startsWith(prefix)) rmSync(toBytes(entry), { force: true });
    }
    rmSync(file, { force: true });
  } catch {
    // The journal does not exist, or it remains for the next service. A broken disk of one job must not stop the others.
  }
}
