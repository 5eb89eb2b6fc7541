import { mkdir, readFile, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { keyRevisionMax } from '@das/contracts';
import { getErrorMessage, tryOr } from '@das/kernel';
import { ConfigError, replaceFile } from '@das/platform';
import { z } from 'zod';
import { membershipLimits } from '../limits.js';
import type { KeyRing } from '../core/key-ring.js';
import { isKeyText } from './key-text.js';

const bytesMax = 16 * 1024;
const listSchema = z
  .array(z.string().refine(isKeyText, 'expected base64 of 16, 24 or 32 bytes'))
  .min(1)
  .max(membershipLimits.keysMax);

const ringSchema = z.strictObject({ revision: z.number().int().min(0).max(keyRevisionMax), keys: listSchema });

/**
 * The file with the gossip keys. Only its owner can read it. It contains `{"revision": 3, "keys": [...]}`, with the keys in base64 and the
 * primary key first.
 */
export class KeyringFile {
  /**
   * `named`: true if an operator chose the path and maintains the file. Then only explicit key commands change the file, and keys of other
   * nodes never replace it.
   */
  constructor(
    readonly path: string,
    readonly named = false,
  ) {}

  /**
   * Returns the keys, or undefined if the file does not exist.
   * @throws ConfigError if other users can read the file, if it cannot be read, or if its content is invalid.
   */
  async read(): Promise<KeyRing | undefined> {
    try {
      const { mode, size } = await stat(this.path);
      if ((mode & 0o077) !== 0) {
        const given = (mode & 0o777).toString(8);
        throw this.#createError(`can be read by other users (mode ${given}); run chmod 600 ${this.path}`);
      }
      if (size > bytesMax) throw this.#createError(`is larger than ${bytesMax} bytes`);
      return this.#parse(await readFile(this.path, 'utf8'));
    } catch (error) {
      if (error instanceof ConfigError) throw error;
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw this.#createError(`cannot be read: ${getErrorMessage(error)}`);
    }
  }

  /**
   * Replaces the file atomically: after a crash, it contains either the old or the new keys.
   * @throws Error of the file system. The file then still contains the old keys.
   */
  async write({ revision, keys }: KeyRing): Promise<void> {
    await mkdir(dirname(this.path), { recursive: true, mode: 0o711 });
    await replaceFile(this.path, `${JSON.stringify({ revision, keys }, undefined, 2)}\n`);
  }

  #parse(text: string): KeyRing {
    const value = tryOr((): unknown => JSON.parse(text), undefined);
    if (value === undefined) throw this.#createError('is not JSON');
    const ring = ringSchema.safeParse(value);
    if (ring.success) return ring.data;
    const [issue] = ring.error.issues;
    const at = issue?.path[0] === 'keys' ? issue.path[1] : undefined;
    const position = at === undefined ? '' : `key ${Number(at) + 1}: `;
    throw this.#createError(`is invalid: ${position}${issue?.message}`);
  }

  /** Returns an error about the file. Its message never contains the content of the file. */
  #createError(message: string): ConfigError {
    return new ConfigError([{ variable: 'DAS_GOSSIP_KEYRING_FILE', message: `${this.path} ${message}` }]);
  }
}
