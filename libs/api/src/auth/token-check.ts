import { createHash, timingSafeEqual } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import { type CommonConfig, ConfigError, loadTokens } from '@das/platform';

/** The token that REST requires. */
export const REST_TOKEN = Symbol('RestToken');

/**
 * Returns the token from the settings.
 * @throws ConfigError if it is missing. Without a token, the API would be open to everyone.
 */
export function loadRestToken(config: CommonConfig): string {
  const { rest } = loadTokens(config);
  if (rest !== undefined && rest !== '') return rest;
  throw new ConfigError([
    {
      variable: 'DAS_TOKEN',
      message: 'required: the token for the REST API. Alternatively, set DAS_TOKEN_FILE to a file that contains it',
    },
  ]);
}

/** Compares tokens by their digests, which have equal lengths, in constant time. So the response time reveals nothing about the token. */
@Injectable()
export class TokenCheck {
  readonly #expected: Buffer;
  constructor(@Inject(REST_TOKEN) token: string) {
    this.#expected = digest(token);
  }

  isToken(given: string): boolean {
    return timingSafeEqual(digest(given), this.#expected);
  }
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
