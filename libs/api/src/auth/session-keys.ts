import { createHash, createHmac, timingSafeEqual } from 'node:crypto';

/** A session or a ticket. */
export interface Credential {
  readonly id: string;
  /** Time at which it expires (ms since 1970). */
  readonly until: number;
}

/** `cookie` and `secret` are the two halves of a session. */
type Purpose = 'cookie' | 'secret' | 'ticket';

/** Signs credentials and checks their signatures. All control nodes have the same key. A new key invalidates all signatures. */
export class SessionKeys {
  constructor(private readonly getKey: () => string) {}

  /** 8 digits that identify the cluster. */
  get cluster(): string {
    return createHash('sha256').update(this.#derive('cluster')).digest('hex').slice(0, 8);
  }

  #derive(purpose: string): Buffer {
    return createHmac('sha256', this.getKey()).update(`das ${purpose} v1`).digest();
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
    return createHmac('sha256', this.#derive(purpose)).update(content).digest('base64url');
  }
}
