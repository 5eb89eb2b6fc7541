/* Makes sure that a recorded part is replayed completely, by any process of the submitter that finds its record (ADR 28). */
import { type JobAttempt, limits } from '@das/contracts';
import { type FileReply, type FileRequest, fileMessageBytes, recordedBytesMax } from '@das/contracts/file-protocol';
import { SystemClock, readSpareBytes } from '@das/platform/basics';
import {
  type Ending,
  type WorkspaceManifest,
  type PartRecord,
  type PartRecords,
  type RecordDraft,
  type ManifestFolder,
  toWorkspaceId,
} from '@das/local-workspaces';
import { LateReplays } from './late-replays.js';
import { FallbackError, fallBack } from '@das/path-rules';
import { completeReplay } from './replay.js';

type Request<Ask> = Extract<FileRequest, { readonly ask: Ask }>;

/** The results of a part whose changes are made. With `failure`, only some of them are. */
export interface Returned {
  readonly results: Buffer;
  readonly failure?: string | undefined;
}

/** The parts that the remote nodes of one job have returned. All methods throw file system errors. */
export class ReturnedParts {
  readonly records: PartRecords;

  constructor(
    private readonly manifest: WorkspaceManifest,
    private readonly manifests: ManifestFolder,
  ) {
    this.records = manifests.getRecords(toWorkspaceId(manifest.key));
  }

  /** Fences the earlier attempts of a part. Returns their results if the part has ended. */
  async takeOver(successor: JobAttempt, isLocal = true): Promise<Returned | undefined> {
    const record = await this.records.takeOver(successor, isLocal);
    return record && { ...(await this.#complete(record)), results: (await record.read()).results };
  }

  /** Completes the replays that a killed process has begun. */
  async completeAll(): Promise<void> {
    for (const { record } of await this.records.list()) await this.#complete(record);
  }

  /** Returns false if nothing has preceded or fenced an attempt. */
  mustRecover(attempt: JobAttempt): boolean {
    return attempt.attempt > 1 || this.records.get(attempt).readDecision() !== undefined;
  }

  async recover(attempt: JobAttempt, { offset }: Request<'recover'>): Promise<FileReply> {
    const returned = await this.takeOver(attempt, false);
    if (returned === undefined) return { answer: 'done' };
    const { results, failure } = returned;
    const content = results.subarray(offset, offset + fileMessageBytes);
    return { answer: 'recover', content, resultBytes: results.length, failure };
  }

  /** Adds results to a draft. @throws FallbackError if they are too large, or if the disk lacks space. */
  save(draft: RecordDraft, bytes: Uint8Array): void {
    if (draft.bytes + bytes.length > recordedBytesMax) throw fallBack('returns too many results');
    if (bytes.length > readSpareBytes(this.manifests.path))
      throw new FallbackError({ kind: 'submitterDisk', path: this.manifests.path, detail: 'ENOSPC' });
    draft.append(bytes);
  }

  /** Answers a step of an attempt that is decided. After a break, its node repeats the steps whose replies it has missed. */
  async answerAgain(record: PartRecord, { ask, step, content }: Request<'stage' | 'end'>): Promise<FileReply> {
    if (record.readDecision() !== 'recorded') return { answer: 'fenced' };
    if (content !== undefined) {
      // Other results come from a second run of the attempt. Each step before this one was full of results.
      const recorded = (await record.read()).results.subarray(step * fileMessageBytes, (step + 1) * fileMessageBytes);
      if (!recorded.equals(content)) return { answer: 'fenced' };
    }
    return { answer: 'done', ...(ask === 'end' && (await this.#complete(record, false))) };
  }

  /** `isLate` is false if the part is still waiting for the reply to its own end. */
  async #complete(record: PartRecord, isLate = true): Promise<Pick<Returned, 'failure'>> {
    let outcome = await record.readOutcome();
    if (outcome === undefined) {
      const { plan } = await record.read();
      const replay = () => completeReplay(this.manifests, { ...plan, record: record.path });
      const log = new LateReplays(this.manifests, new SystemClock());
      const failure = await (isLate ? log.run(this.manifest, plan, replay) : replay());
      // Another process can have ended the replay first, and the files can have changed since then.
      if (failure !== undefined && (await record.readOutcome()) === undefined) await record.markFailed(failure);
      outcome = await record.readOutcome();
    }
    return { ...(outcome?.failure !== undefined && { failure: outcome.failure.slice(0, limits.messageChars) }) };
  }
}

/** Erases the key and the variables of a job that has ended. No remote node changes a file afterwards. @throws file system errors. */
export async function endManifest(manifests: ManifestFolder, id: string, ending?: Ending): Promise<void> {
  const manifest = await manifests.readManifest(id);
  const returns = manifest && new ReturnedParts(manifest, manifests);
  // A replay needs the manifest. So the known ones end first, in case this process is killed.
  await returns?.completeAll();
  await manifests.end(id, ending);
  await returns?.records.discardDrafts();
  await returns?.completeAll();
}
