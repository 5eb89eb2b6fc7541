/* Makes sure that a recorded part is replayed completely, by any process of the submitter that finds its record (ADR 107). */
import {
  type FileReply,
  type FileRequest,
  type JobAttempt,
  fileMessageBytes,
  limits,
  recordedBytesMax,
} from '@das/contracts';
import { readSpareBytes } from '@das/platform/basics';
import type { Ending, Proof } from '../core/proof.js';
import type { PartRecord, PartRecords } from '../proofs/part-record.js';
import { type ProofFolder, toWorkspaceId } from '../proofs/proof-folder.js';
import { RefusalError } from './refusal.js';
import { completeReplay } from './replay.js';

type Request<Ask> = Extract<FileRequest, { readonly ask: Ask }>;

/** The results of a part whose changes are made. With `failure`, only some of them are. */
export interface Returned {
  readonly results: Buffer;
  readonly failure?: string | undefined;
}

/** The parts that the copies of one job have returned. All methods throw file system errors. */
export class Returns {
  readonly records: PartRecords;

  constructor(
    private readonly proof: Proof,
    private readonly proofs: ProofFolder,
  ) {
    this.records = proofs.getRecords(toWorkspaceId(proof.key));
  }

  /** Fences the earlier attempts of a part. Returns their results if the part has ended. */
  async takeOver(successor: JobAttempt): Promise<Returned | undefined> {
    const record = await this.records.takeOver(successor);
    return record && { ...(await this.#complete(record)), results: (await record.read()).results };
  }

  /** Completes the replays that a killed process has begun. */
  async completeAll(): Promise<void> {
    for (const { record } of await this.records.list()) await this.#complete(record);
  }

  async recover(attempt: JobAttempt, { offset, committed }: Request<'recover'>): Promise<FileReply> {
    for (const record of committed.map((one) => this.records.get(one)))
      if ((await record.readOutcome()) !== undefined) await record.delete();
    const returned = await this.takeOver(attempt);
    if (returned === undefined) return { answer: 'done' };
    const { results, failure } = returned;
    const content = results.subarray(offset, offset + fileMessageBytes);
    return { answer: 'recover', content, resultBytes: results.length, failure };
  }

  /** @throws RefusalError if the disk lacks space for the results, and for their copy in the record. */
  async save(attempt: JobAttempt, { offset, content: bytes }: Request<'save'>): Promise<FileReply> {
    const record = this.records.get(attempt);
    if ((await record.readDecision()) !== undefined) return { answer: 'fenced' };
    const saved = offset === 0 ? 0 : await record.countSavedBytes();
    if (offset > saved || offset + bytes.length > recordedBytesMax) return { answer: 'restart' };
    if (offset + 2 * bytes.length > readSpareBytes(this.proofs.path))
      throw new RefusalError({ kind: 'submitterDisk', path: this.proofs.path, detail: 'ENOSPC' });
    // A repeated request has a smaller offset.
    if (offset === saved) await record.save(offset, bytes);
    return { answer: 'done' };
  }

  /** Returns whether a piece of results is in the record of its attempt. The node then repeats its requests after a break. */
  async isRepeated(attempt: JobAttempt, { offset, content }: Request<'save'>): Promise<boolean> {
    const record = this.records.get(attempt);
    if ((await record.readDecision()) !== 'recorded') return false;
    return (await record.read()).results.subarray(offset, offset + content.length).equals(content);
  }

  /** Returns the reply to `apply` if the attempt is decided or lacks results. Returns undefined if its changes can be checked now. */
  async findReply(attempt: JobAttempt, { resultBytes }: Request<'apply'>): Promise<FileReply | undefined> {
    const record = this.records.get(attempt);
    const decision = await record.readDecision();
    if (decision === 'recorded') return { answer: 'done', ...(await this.#complete(record)) };
    if (decision === 'fenced') return { answer: 'fenced' };
    return resultBytes > 0 && (await record.countSavedBytes()) === resultBytes ? undefined : { answer: 'restart' };
  }

  async #complete(record: PartRecord): Promise<Pick<Returned, 'failure'>> {
    let outcome = await record.readOutcome();
    if (outcome === undefined) {
      const failure = await completeReplay(this.proofs, (await record.read()).plan);
      // Another process can have ended the replay first, and the files can have changed since then.
      if ((await record.readOutcome()) === undefined) await record.finish(failure);
      outcome = await record.readOutcome();
    }
    return { ...(outcome?.failure !== undefined && { failure: outcome.failure.slice(0, limits.messageChars) }) };
  }
}

/** Erases the key and the variables of a job that has ended. No copy changes a file afterwards. @throws file system errors. */
export async function endProof(proofs: ProofFolder, id: string, ending?: Ending): Promise<void> {
  const proof = await proofs.readProof(id);
  const returns = proof && new Returns(proof, proofs);
  // A replay needs the proof. So the known ones end first, in case this process is killed.
  await returns?.completeAll();
  await proofs.end(id, ending);
  await returns?.records.discardDrafts();
  await returns?.completeAll();
}
