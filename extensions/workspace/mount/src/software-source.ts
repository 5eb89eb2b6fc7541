import type { FallbackReason } from '@das/contracts';
import type { FileAttribute, FileEntry, PathFacts } from '@das/contracts/file-protocol';
import { contains } from '@das/kernel';
import { GivenAnswers } from './given-answers.js';
import type { Extent, Listing, MountSource } from './ports.js';

/** The workers of a software mount, as its source needs them. */
export interface SoftwareUsers {
  /** Returns the sources of the parts that the workers run. Returns undefined if no further part can come. */
  listParts(): readonly MountSource[] | undefined;
  /** Is called before a question fails, because each program can be the one that gets the error. */
  killAll(): void;
  waitFor(answer: Promise<unknown>): void;
  fallBack(fallback: FallbackReason): void;
  /** Is called before the mount gets an answer that holds for only one part. */
  retire(): void;
}

const isCacheableForJob = ({ zone, entry }: PathFacts): boolean =>
  zone === 'software' || zone === 'cache' || (zone === 'private' && entry?.kind === 'folder');

/** Passes each question of a software mount to one of the parts that use it. If that part ends, the next one is asked. */
export class SoftwareSource implements MountSource {
  readonly answers = new GivenAnswers();
  /** The answers that have not arrived. */
  readonly open = new Set<Promise<unknown>>();
  readonly #sleeping: Array<() => void> = [];

  constructor(
    private readonly folders: readonly string[],
    private readonly users: SoftwareUsers,
    readonly extentPrefixes: readonly string[] | undefined,
  ) {}

  /** Must be called after each change of the parts. */
  wake(): void {
    for (const resume of this.#sleeping.splice(0)) resume();
  }

  stat(path: string): Promise<PathFacts> {
    return this.#ask(async (part) => {
      const facts = await part.stat(path);
      // No worker sees the folders above the shared ones, and their versions change all the time.
      if (!this.folders.some((folder) => contains(folder, path))) return facts;
      this.answers.addFacts(path, facts);
      if (!isCacheableForJob(facts)) this.users.retire();
      return facts;
    });
  }

  list(path: string): Promise<Listing> {
    return this.#ask(async (part) => {
      const [facts, listing] = await Promise.all([part.stat(path), part.list(path)]);
      this.answers.addFacts(path, facts);
      this.answers.addListing(path, listing);
      if ('names' in listing && ![...listing.names.values()].every(isCacheableForJob)) this.users.retire();
      return listing;
    });
  }

  /** A change of an attribute changes the version of its file, so these answers need no record. */
  readAttributes(path: string): Promise<readonly FileAttribute[]> {
    return this.#ask((part) => part.readAttributes(path));
  }

  fetch(path: string, entry: FileEntry, extent: number): Promise<Extent> {
    return this.#ask(async (part) => {
      const answer = await part.fetch(path, entry, extent);
      if ('error' in answer) this.answers.addUncheckable();
      return answer;
    });
  }

  fallBack(fallback: FallbackReason): void {
    this.users.fallBack(fallback);
  }

  #ask<T>(ask: (part: MountSource) => Promise<T>): Promise<T> {
    const answer: Promise<T> = this.#askInTurn(ask).finally(() => this.open.delete(answer));
    this.open.add(answer);
    this.users.waitFor(answer);
    return answer;
  }

  async #askInTurn<T>(ask: (part: MountSource) => Promise<T>): Promise<T> {
    const ended = new Set<MountSource>();
    for (let parts = this.users.listParts(); parts !== undefined; parts = this.users.listParts()) {
      const part = parts.find((one) => !ended.has(one));
      if (parts.length === 0) await new Promise<void>((resume) => this.#sleeping.push(resume));
      else if (part === undefined) break;
      else
        try {
          return await ask(part);
        } catch {
          // A source that rejects has already ended its part, with its reason.
          ended.add(part);
        }
    }
    // The question must not stay open, because a killed process cannot exit while it waits for the answer.
    this.users.killAll();
    throw new Error('no part is left that could ask for the software');
  }
}
