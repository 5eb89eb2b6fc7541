import { type FileEntry, type FileReply, type TransferInput, transferInputsMax } from '@das/contracts/file-protocol';
import { shareRuns } from '@das/kernel';
import { FallbackError } from '@das/path-rules';
import { type FileLink, createInvalidError, AccessPendingError } from './file-link.js';

/** Limits the requests of one update, whatever the file service answers. A whole project has ten pages. */
const pagesMax = 100;

/** The entries of the project that every part of a job gets (ADR 30). After the first part, an update usually needs one small request. */
export class ProjectList {
  readonly #entries = new Map<string, FileEntry>();
  #known: { readonly feed?: string; readonly revision: number } = { revision: 0 };

  constructor(private readonly link: Pick<FileLink, 'ask'>) {}

  /**
   * Returns the entries in a state that is not older than this call. The parts that wait for an update share the next one.
   * @throws FallbackError; AccessPendingError; the errors of the link.
   */
  readonly read = shareRuns(() => this.#update());

  async #update(): Promise<TransferInput[]> {
    for (let pages = 0; pages < pagesMax; pages++) {
      const reply = await this.link.ask({ ask: 'project', ...this.#known });
      if (reply.answer === 'refused') throw new FallbackError(reply.refusal);
      if (reply.answer === 'done' && reply.isPending) throw new AccessPendingError();
      if (reply.answer !== 'project' || this.#entries.size > transferInputsMax) break;
      this.#apply(reply);
      if (!reply.hasMore) return [...this.#entries].map(([path, entry]) => ({ path, entry }));
    }
    throw createInvalidError();
  }

  #apply({ feed, revision, changes }: Extract<FileReply, { answer: 'project' }>): void {
    if (feed !== this.#known.feed) this.#entries.clear();
    this.#known = { feed, revision };
    for (const { path, entry } of changes) {
      if (entry === undefined) this.#entries.delete(path);
      else this.#entries.set(path, entry);
    }
  }
}
