import { recordedBytesMax } from '@das/contracts/file-protocol';
import type { Commit } from '@das/executor-core';
import type { PartAttempt } from './parts/part-attempt.js';
import type { PartInput } from './parts/part-input.js';
import type { RunRequest, Runner } from './runner.js';

export interface ReturningCommit {
  readonly commit: Commit;
  /** Set if the files still return, without the worker. The commit must wait for it. */
  readonly returning?: Promise<void>;
}

/** On a remote node: connects the worker to the files of the submitter, and returns its changes afterwards. */
export class RemoteRunner implements Runner<ReturningCommit> {
  /** A remote part is never divided, so its `attempt` stays the same. */
  constructor(
    private readonly inner: Runner,
    private readonly attempt: PartAttempt,
    private readonly items: Pick<PartInput, 'readTexts'>,
  ) {}

  async run(request: RunRequest): Promise<ReturningCommit> {
    const { environment, worker, slot } = request;
    const { remotePart } = environment;
    if (remotePart === undefined) return { commit: await this.inner.run(request) };
    this.attempt.part.output.keepRows(recordedBytesMax);
    await remotePart.begin(worker, this.items.readTexts());
    const commit = await this.inner.run(request);
    return new Promise((resolve, reject) => {
      const detach = (): void => resolve({ commit, returning });
      const returning = remotePart.complete(
        commit,
        worker,
        () => this.attempt.readRows(),
        slot?.mayFree() ? detach : undefined,
      );
      returning.then(() => resolve({ commit }), reject);
    });
  }
}
