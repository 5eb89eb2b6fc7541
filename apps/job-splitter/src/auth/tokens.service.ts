import { timingSafeEqual } from 'node:crypto';
import { Fault, clusterToken, findToken, tokenIdSchema, tokensChanged } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, hashToken, loadTokens } from '@das/platform';
import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { type CachedToken, cacheToken, getTokenState, rateCachedToken } from '../core/token-cache.js';
import { apiLimits } from '../shared/config.js';
import type { Identity } from '../shared/caller.js';

/** Time for which a request waits for the store if the cache has an older reply (ms). */
const refreshWaitMs = 1_000;
const cachedMax = 10_000;

const admin: Identity = { user: clusterToken.user, tokenId: clusterToken.id, scopes: clusterToken.scopes };

/** Finds the identity of a token. The cluster's token needs no request to the store, and the others are cached. */
@Injectable()
export class TokensService implements OnModuleInit {
  readonly #clusterHash: Buffer | undefined;
  /** Replaced after a revocation, so that a reply from before it cannot enter the new cache. */
  #cache = createCache();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    settings: CommonSettings,
  ) {
    const { rest } = loadTokens(settings);
    this.#clusterHash = rest ? Buffer.from(hashToken(rest)) : undefined;
  }

  async onModuleInit(): Promise<void> {
    await this.bus.subscribe(tokensChanged, () => this.clear());
  }

  clear(): void {
    this.#cache = createCache();
  }

  /**
   * Checks the text of a token, with or without the pin of the CA.
   * @throws Fault UNAUTHORIZED with the reason; the faults of the store.
   */
  async checkText(text: string): Promise<Identity & { tokenHash: string }> {
    const secret = text.replace(/\.[\w-]{43}$/, '');
    for (const tokenHash of new Set([text, secret].map(hashToken)))
      if (this.#clusterHash && timingSafeEqual(Buffer.from(tokenHash), this.#clusterHash))
        return { ...admin, tokenHash };
    if (this.#clusterHash && !secret.startsWith('das_')) throw createUnknownFault();
    const tokenHash = hashToken(secret);
    return { ...(await this.#check({ hash: tokenHash })), tokenHash };
  }

  /** Checks an ID that a session, the broker or a certificate has proved. @throws the faults of {@link checkText}. */
  async checkId(id: string): Promise<Identity> {
    if (id === clusterToken.id) return admin;
    if (!tokenIdSchema.safeParse(id).success) throw createUnknownFault();
    return this.#check({ id });
  }

  async #check(key: { hash: string } | { id: string }): Promise<Identity> {
    const entry = await this.#find(key);
    if (entry === undefined) throw createUnknownFault();
    const { id: tokenId, user, scopes, expiresAt } = entry.token;
    const state = getTokenState(entry, this.clock.monotonic());
    if (state === 'valid') return { user, tokenId, scopes, expiresAt };
    const reason = state === 'revoked' ? 'was revoked' : 'has expired';
    throw new Fault('UNAUTHORIZED', `the token ${tokenId} of "${user}" ${reason}`, {
      hint: `ask an admin to run das token create ${user}, and run the das login command that it prints`,
      annotations: [{ code: 'tokenEnded' }],
    });
  }

  async #find(key: { hash: string } | { id: string }): Promise<CachedToken | undefined> {
    const cache = this.#cache;
    const name = 'id' in key ? key.id : key.hash;
    const readAt = this.clock.monotonic();
    const known = cache.get(name);
    const rating = known && rateCachedToken(known, readAt);
    if (rating === 'fresh') return known;
    const stale = rating === 'stale' ? known : undefined;
    try {
      const timeoutMs = stale ? refreshWaitMs : apiLimits.storeTimeoutMs;
      const { token, now } = (await this.bus.request(findToken, key, { timeoutMs })).body;
      cache.delete(name);
      if (token === undefined) return undefined;
      const entry = cacheToken(token, readAt, now);
      cache.set(name, entry).set(token.id, entry);
      return entry;
    } catch (error) {
      if (stale && cache === this.#cache) return stale;
      throw error;
    }
  }
}

/** A token has two entries: its hash and its ID. */
const createCache = () => new LRUCache<string, CachedToken>({ max: 2 * cachedMax });

const createUnknownFault = (): Fault =>
  new Fault('UNAUTHORIZED', 'the token in the request is not a token of this cluster', {
    field: 'Authorization',
    expected: 'Bearer <token>',
    hint: 'run das up to see which file contains the token, or ask an admin to run das token create',
  });
