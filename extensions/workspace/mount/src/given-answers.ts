import { createHash } from 'node:crypto';
import type { PathFacts } from '@das/contracts/file-protocol';
import type { Listing, MountSource } from './ports.js';

/** A mount with more answers is not kept, because their check would take longer than a new mount. */
const answersMax = 100_000;

/** Each read can change the access time, and the version does not cover the rights of the submitter. */
const summarize = ({ zone, error, entry }: PathFacts): string => [zone, error, entry?.version, entry?.mode].join();

function summarizeListing(listing: Listing): string {
  if ('error' in listing) return listing.error;
  const names = [...listing.names].map(([name, facts]) => `${name}/${summarize(facts)}`);
  return createHash('sha256').update(JSON.stringify(names.sort())).digest('base64');
}

/** The answers that a mount has got. The kernel can keep each of them, so the mount may serve another job only if all still hold. */
export class GivenAnswers {
  readonly #facts = new Map<string, string>();
  readonly #listings = new Map<string, string>();
  #count = 0;

  /** False if an answer cannot be checked. */
  get isComplete(): boolean {
    return this.#count <= answersMax;
  }

  addFacts(path: string, facts: PathFacts): void {
    this.#add(this.#facts, path, summarize(facts), 1);
  }

  addListing(path: string, listing: Listing): void {
    this.#add(this.#listings, path, summarizeListing(listing), 'names' in listing ? listing.names.size : 1);
  }

  addUncheckable(): void {
    this.#count = Infinity;
  }

  /** Asks for all answers again. Lists a folder only after the check of its zone, so it causes no fallback. @throws the errors of `source`. */
  async check(source: MountSource): Promise<boolean> {
    const compare = async (given: ReadonlyMap<string, string>, ask: (path: string) => Promise<string>) =>
      (await Promise.all([...given].map(async ([path, before]) => before === (await ask(path))))).every(Boolean);
    return (
      this.isComplete &&
      (await compare(this.#facts, async (path) => summarize(await source.stat(path)))) &&
      compare(this.#listings, async (path) => summarizeListing(await source.list(path)))
    );
  }

  #add(given: Map<string, string>, path: string, summary: string, count: number): void {
    this.#count += count;
    // The mount can have either of two different answers.
    if ((given.get(path) ?? summary) !== summary) this.addUncheckable();
    if (this.isComplete) given.set(path, summary);
  }
}
