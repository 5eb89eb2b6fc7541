import { StoreClient, readCode } from '@das/store-client';
import { createHash } from 'node:crypto';
import { Fault, readBlob } from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { StopSignal } from '../store/stop-signal.js';

/** Maximum total size of the scripts in memory (characters). If it is exceeded, the least recently used scripts are removed. */
const charsMax = 16 * 1024 * 1024;

/**
 * Caches scripts by digest. Several callers that wait for the same script share one fetch. The digest of each fetched script is verified.
 */
@Injectable()
export class CodeCache {
  readonly #texts = new LRUCache<string, string>({
    maxSize: charsMax,
    sizeCalculation: (text) => Math.max(1, text.length),
    fetchMethod: (digest) => this.#read(digest),
    // The callers get their script even if it is evicted during the fetch.
    ignoreFetchAbort: true,
  });

  /** Only the stop of the service cancels a fetch, because several callers can wait for it. */
  constructor(
    private readonly store: StoreClient,
    private readonly stop: StopSignal,
  ) {}

  /**
   * Returns the text of a script.
   * @throws Fault if the store does not have the script, or if the digest of the received text is wrong; StoppedError if the service stops.
   */
  get(digest: string): Promise<string> {
    return this.#texts.forceFetch(digest);
  }

  async #read(digest: string): Promise<string> {
    const bytes = await readCode(digest, (request) => this.store.askUntilReply(readBlob, request, this.stop.signal));
    if (bytes === undefined) throw new Fault('NOT_FOUND', `the store does not have the code ${digest.slice(0, 12)}…`);
    const found = createHash('sha256').update(bytes).digest('hex');
    if (found !== digest)
      throw new Fault('INTERNAL', `the code ${digest.slice(0, 12)}… has the digest ${found.slice(0, 12)}…`);
    return bytes.toString('utf8');
  }
}
