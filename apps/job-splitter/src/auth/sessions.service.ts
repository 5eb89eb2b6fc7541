import { Inject, Injectable } from '@nestjs/common';
import {
  Fault,
  type ReplyOf,
  endSessions,
  findSession,
  redeemTicket,
  sessionLimits,
  startSession,
} from '@das/contracts';
import { type Clock, deleteOldest } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CommonSettings, CredentialFile, createRandomKey, hashToken } from '@das/platform';
import { apiLimits } from '../shared/config.js';

/** Time for which a reading request waits for the store, if the node knows an earlier state of the session (ms). */
const readWaitMs = 1_000;
/** Number of sessions whose latest state a node remembers. */
const knownMax = 1_000;
const storeWait = { timeoutMs: apiLimits.storeTimeoutMs };

/** The two random halves of a session. */
export interface Session {
  readonly cookie: string;
  readonly secret: string;
}

const createSecret = (): string => Buffer.from(createRandomKey(32)).toString('base64url');

/** The sessions of browsers, and the tickets that open them (ADR 14). All methods throw the faults of the store. */
@Injectable()
export class SessionsService {
  /** The latest state of each session, by its hash. `until` is on the monotonic clock, and `-Infinity` after the end. */
  readonly #known = new Map<string, { readonly tokenId: string; readonly until: number }>();
  /**
   * Without TLS, any user of the machine can open the port of a stopped node, and an open tab then sends its session there. So the hashes
   * of a loopback cluster include a value that ends with this process.
   */
  readonly #salt: string;
  /** The beginning of each cookie. It shows whether a session has ended with another process. */
  readonly #mark: string;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    credential: CredentialFile,
    common: CommonSettings,
  ) {
    this.#salt = credential.current === undefined || common.DAS_LOOPBACK === 'true' ? createSecret() : '';
    this.#mark = this.#salt && hashToken(this.#salt).slice(0, 8);
  }

  /** Returns a ticket for the token with the hash `tokenHash`. @throws Fault UNAUTHORIZED if the store does not accept the token. */
  async createTicket(tokenHash: string): Promise<string> {
    const ticket = createSecret();
    const request = { hash: this.#hash('ticket', ticket), tokenHash, validMs: sessionLimits.ticketMs };
    const { body } = await this.bus.request(startSession, request, storeWait);
    if (body.session === undefined) throw createTokenFault();
    return ticket;
  }

  /** Starts a session with the hash of a token, or uses up a ticket. @throws Fault UNAUTHORIZED if the store does not accept it. */
  async start(given: { tokenHash: string } | { ticket: string }): Promise<Session & { tokenId: string }> {
    const session = { cookie: this.#mark + createSecret(), secret: createSecret() };
    const hash = this.#hashSession(session);
    const { body } = await ('ticket' in given
      ? this.bus.request(redeemTicket, { hash, ticket: this.#hash('ticket', given.ticket) }, storeWait)
      : this.bus.request(
          startSession,
          { hash, tokenHash: given.tokenHash, validMs: sessionLimits.sessionMs },
          storeWait,
        ));
    const tokenId = this.#remember(hash, body);
    if (tokenId === undefined) throw 'ticket' in given ? createTicketFault() : createTokenFault();
    return { ...session, tokenId };
  }

  /** Terminates a session on all nodes. */
  async end(session: Session): Promise<void> {
    const hash = this.#hashSession(session);
    await this.bus.request(endSessions, { hash }, storeWait);
    this.#remember(hash, {});
  }

  /**
   * Returns the ID of the token of a valid session. If the store is unavailable, its previous reply is enough to read. So an open page can
   * still show what is wrong with the cluster.
   */
  async findTokenId(session: Session, access: 'read' | 'write'): Promise<string | undefined> {
    const hash = this.#hashSession(session);
    const canRelyOnKnown = access === 'read' && this.#known.has(hash);
    try {
      const wait = canRelyOnKnown ? { timeoutMs: readWaitMs } : storeWait;
      return this.#remember(hash, (await this.bus.request(findSession, { hash }, wait)).body);
    } catch (error) {
      if (canRelyOnKnown) return this.#recall(hash);
      throw error;
    }
  }

  /** Returns what this node knows about a session that is not valid. */
  explainEnd(session: Session): { readonly isOfOtherProcess: boolean; readonly tokenId: string | undefined } {
    const isOfOtherProcess = !session.cookie.startsWith(this.#mark);
    return { isOfOtherProcess, tokenId: this.#known.get(this.#hashSession(session))?.tokenId };
  }

  #hash(kind: 'session' | 'ticket', ...secrets: string[]): string {
    return hashToken(JSON.stringify([this.#salt, kind, ...secrets]));
  }

  #hashSession({ cookie, secret }: Session): string {
    return this.#hash('session', cookie, secret);
  }

  /** Records a reply of the store. A late reply cannot make an ended session valid again, and a guessed session takes no place. */
  #remember(hash: string, { session }: ReplyOf<typeof findSession>): string | undefined {
    const known = this.#known.get(hash);
    if (session && known?.until !== -Infinity)
      this.#known.set(hash, { tokenId: session.tokenId, until: this.clock.monotonic() + session.leftMs });
    else if (known) this.#known.set(hash, { ...known, until: -Infinity });
    deleteOldest(this.#known, knownMax);
    return this.#recall(hash);
  }

  #recall(hash: string): string | undefined {
    const known = this.#known.get(hash);
    return known !== undefined && known.until > this.clock.monotonic() ? known.tokenId : undefined;
  }
}

const createTicketFault = (): Fault =>
  new Fault('UNAUTHORIZED', 'the link to this page has expired or was already used', {
    field: 'ticket',
    hint: 'run das open again',
  });

const createTokenFault = (): Fault =>
  new Fault('UNAUTHORIZED', 'the database does not list this token as valid', {
    hint: 'use a token that das token list shows; the store needs the same DAS_TOKEN as this node',
  });
