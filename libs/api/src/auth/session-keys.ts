import { createHash, createHmac, timingSafeEqual } from 'node:crypto';

/** A session or a ticket. */
export interface Credential {
  readonly id: string;
  /** Time at which it expires (ms since 1970). */
  readonly until: number;
}

/** `cookie` and `secret` are the two halves of a session. */
type Purpose = 'cookie' | 'secret' | 'ticket';

/**
 * Signs credentials and checks their signatures. The keys are derived from the token of the cluster, so every node accepts the signatures
 * of every other node. A new token invalidates all of them.
 */
export class SessionKeys {
  /** 8 digits that identify the cluster. */
  readonly cluster: string;
  readonly #keys: Record<Purpose, Buffer>;

  constructor(token: string) {
    const derive = (purpose: string): Buffer => createHmac('sha256', token).update(`das ${purpose} v1`).digest();
    this.#keys = { cookie: derive('cookie'), secret: derive('secret'), ticket: derive('ticket') };
    this.cluster = createHash('sha256').update(derive('cluster')).digest('hex').slice(0, 8);
  }

  /** Returns a text with the credentials and their signature: `ID~UNTIL.ID~UNTIL.SIGNATURE`. */
  sign(purpose: Purpose, ...credentials: Credential[]): string {
    const content = credentials.map(({ id, until }) => `${id}~${until.toString(36)}`).join('.');
    return `${content}.${this.#digest(purpose, content)}`;
  }

  /** Returns the credentials in a signed text. Returns none if the signature is wrong or one of them has expired. */
  read(purpose: Purpose, text: string, now: number): Credential[] {
    const [, content, given] = /^([\w~.-]+)\.([\w-]{43})$/.exec(text) ?? [];
    if (content === undefined || given === undefined) return [];
    if (!timingSafeEqual(Buffer.from(given), Buffer.from(this.#digest(purpose, content)))) return [];
    const credentials = content.split('.').map((part) => {
      const [id = '', until = ''] = part.split('~');
      return { id, until: parseInt(until, 36) };
    });
    return credentials.every(({ until }) => until > now) ? credentials : [];
  }

  #digest(purpose: Purpose, content: string): string {
    return createHmac('sha256', this.#keys[purpose]).update(content).digest('base64url');
  }
}
