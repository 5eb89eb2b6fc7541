// A server outside of the cluster that stands for a mail service, the servers of tenants and a database. It counts the effects of each item.
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

/** The reply follows the effect by this time (ms), so that a killed node has items whose effect is not stored. */
const replyMs = 200;
/** One of this many webhooks is refused with 429, and has no effect. */
const refusedEvery = 100;

/** Emits the kind of each effect. */
export class EffectCounter extends EventEmitter {
  /** @type {Map<string, { firstAt: number, counts: number[] }>} by the key of the job */
  jobs = new Map();
  #webhooks = 0;
  #server = createServer((request, response) => {
    this.#count(request).then(
      (status) => response.writeHead(status).end(),
      // A killed worker has sent only a part of its request.
      () => response.destroy(),
    );
  });

  /** Resolves with the URL. */
  async listen() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (this.#server.address()).port}`;
  }

  [Symbol.dispose]() {
    this.#server.close().closeAllConnections();
  }

  /** @param {import('node:http').IncomingMessage} request */
  async #count(request) {
    const { kind, key, indexes } = /** @type {{ kind: string, key: string, indexes: number[] }} */ (
      await json(request)
    );
    if (kind === 'webhook' && ++this.#webhooks % refusedEvery === 0) return 429;
    const { counts } = this.jobs.getOrInsertComputed(key, () => ({ firstAt: Date.now(), counts: [] }));
    for (const index of indexes) counts[index] = (counts[index] ?? 0) + 1;
    this.emit(kind);
    await sleep(replyMs);
    return 200;
  }
}
