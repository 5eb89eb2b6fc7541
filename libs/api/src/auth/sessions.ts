import { Inject, Injectable } from '@nestjs/common';
import { Fault, checkCredential, revokeCredential } from '@das/contracts';
import { type Clock, deleteOldest } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, NEW_ID } from '@das/platform';
import { apiLimits } from '../shared/config.js';
import { type Credential, SessionKeys } from './session-keys.js';

/** Validity of a session (ms). */
const sessionMs = 12 * 3_600_000;
/** Validity of a ticket (ms). */
const ticketMs = 600_000;
/** Time for which a reading request waits for the store, if the node knows an earlier state of the session (ms). */
const readWaitMs = 1_000;
/** Number of sessions whose latest state a node remembers. */
const knownMax = 1_000;

/**
 * The sessions of browsers, and the tickets that open them (ADR 32). Both are signed. The store lists the used tickets and the ended
 * sessions, so all nodes reject them.
 */
@Injectable()
export class Sessions {
  /** Whether each session was active at the latest check, by its ID. */
  readonly #known = new Map<string, boolean>();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly keys: SessionKeys,
  ) {}

  /** Starts a session for a client that has shown a token. This works without the store. */
  start(tokenId: string): Credential {
    const session = { id: `${tokenId}-${this.createId()}`, until: this.clock.now() + sessionMs };
    this.#remember(session, true);
    return session;
  }

  /** Returns a ticket for a session. The ticket contains the session, so it cannot extend it. */
  createTicket(session: Credential): string {
    return this.keys.sign('ticket', this.#create(ticketMs), session);
  }

  /**
   * Uses up a ticket, and returns its session.
   * @throws Fault UNAUTHORIZED if the ticket is invalid or used, or if its session has ended; the faults of the store.
   */
  async redeem(text: string): Promise<Credential> {
    const [ticket, session] = this.keys.read('ticket', text, this.clock.now());
    if (ticket === undefined || session === undefined || !(await this.isActive(session, 'write')))
      throw createTicketFault('has expired');
    if (!(await this.#revoke(ticket))) throw createTicketFault('was already used');
    return session;
  }

  /** Terminates a session on all nodes. @throws the faults of the store. */
  async end(session: Credential): Promise<void> {
    await this.#revoke(session);
    this.#remember(session, false);
  }

  /** Returns the session of a secret, if the header `Cookie` contains the other half of this session. The session may have ended. */
  find(secret: string, cookies: string): Credential | undefined {
    const now = this.clock.now();
    const [session] = this.keys.read('secret', secret, now);
    if (session === undefined) return undefined;
    // The name of the cookie is ignored, because a proxy may send the requests of one page to several nodes.
    const values = cookies.split(';').map((cookie) => cookie.slice(cookie.indexOf('=') + 1).trim());
    return values.some((value) => this.keys.read('cookie', value, now)[0]?.id === session.id) ? session : undefined;
  }

  /**
   * Returns whether a session has neither expired nor ended. If the store is unavailable, its previous reply is enough to read. So an open
   * page can still show what is wrong with the cluster.
   * @throws the faults of the store, if no previous reply can be used.
   */
  async isActive(session: Credential, access: 'read' | 'write'): Promise<boolean> {
    const known = this.#known.get(session.id);
    if (known === false || session.until <= this.clock.now()) return false;
    const canRelyOnKnown = known === true && access === 'read';
    const timeoutMs = canRelyOnKnown ? readWaitMs : apiLimits.storeTimeoutMs;
    try {
      const { body } = await this.bus.request(checkCredential, { id: session.id }, { timeoutMs });
      return this.#remember(session, !body.isRevoked);
    } catch (error) {
      if (canRelyOnKnown) return true;
      throw error;
    }
  }

  #create(validMs: number): Credential {
    return { id: this.createId(), until: this.clock.now() + validMs };
  }

  /** Returns false if the credential was already revoked. */
  async #revoke(credential: Credential): Promise<boolean> {
    const request = { ...credential, request: this.createId() };
    const { body } = await this.bus.request(revokeCredential, request, { timeoutMs: apiLimits.storeTimeoutMs });
    return body.isFirst;
  }

  /** Records the state of a session, and returns it. A late reply of the store cannot make an ended session active again. */
  #remember({ id }: Credential, isActive: boolean): boolean {
    const state = isActive && this.#known.get(id) !== false;
    this.#known.set(id, state);
    deleteOldest(this.#known, knownMax);
    return state;
  }
}

/** Returns the ID of the token that opened a session. It is the first part of the session's ID, so it is signed. */
export const getTokenId = ({ id }: Credential): string => id.split('-', 1)[0] ?? '';

const createTicketFault = (what: string): Fault =>
  new Fault('UNAUTHORIZED', `the link to this page ${what}`, { field: 'ticket', hint: 'run das open again' });
