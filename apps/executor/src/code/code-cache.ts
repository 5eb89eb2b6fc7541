import { type StoreClient, readCode } from '@das/store-client';
import { createHash } from 'node:crypto';
import { Fault, readBlob } from '@das/contracts';

/** Maximum total size of the scripts in memory (characters). If it is exceeded, the least recently used scripts are removed. */
const charsMax = 16 * 1024 * 1024;

/**
 * Caches scripts by digest. Several callers that wait for the same script share one fetch. The digest of each fetched script is verified.
 */
export class CodeCache {
  readonly #texts = new Map<string, string>();
  readonly #fetching = new Map<string, Promise<string>>();
  #chars = 0;

  /** `signal` is aborted when the service stops. Nothing else cancels a fetch, because several callers can wait for it. */
  constructor(
    private readonly store: StoreClient,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Returns the text of a script.
   * @throws Fault if the store does not have the script, or if the digest of the received text is wrong; StoppedError if the service stops.
   */
  get(digest: string): Promise<string> {
    const known = this.#texts.get(digest);
    if (known !== undefined) {
      this.#texts.delete(digest);
      this.#texts.set(digest, known);
      return Promise.resolve(known);
    }
    const fetching = this.#fetching.get(digest) ?? this.#fetch(digest);
    this.#fetching.set(digest, fetching);
    return fetching;
  }

  async #fetch(digest: string): Promise<string> {
    try {
      const text = await this.#read(digest);
      this.#keep(digest, text);
      return text;
    } finally {
      this.#fetching.delete(digest);
    }
  }

  async #read(digest: string): Promise<string> {
    const bytes = await readCode(digest, (request) => this.store.askUntilReply(readBlob, request, this.signal));
    if (bytes === undefined) throw new Fault('NOT_FOUND', `the store does not have the code ${digest.slice(0, 12)}…`);
    const found = createHash('sha256').update(bytes).digest('hex');
    if (found !== digest)
      throw new Fault('INTERNAL', `the code ${digest.slice(0, 12)}… has the digest ${found.slice(0, 12)}…`);
    return bytes.toString('utf8');
  }

  #keep(digest: string, text: string): void {
    this.#texts.set(digest, text);
    this.#chars += text.length;
    for (const [oldest, old] of this.#texts) {
      if (this.#chars <= charsMax || oldest === digest) return;
      this.#texts.delete(oldest);
      this.#chars -= old.length;
    }
  }
}
