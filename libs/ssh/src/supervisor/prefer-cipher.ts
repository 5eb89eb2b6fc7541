import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Env } from '@das/platform/basics';
import type { Target } from '../core/targets.js';

/** `Match exec` in ~/.ssh/config can run any program (ms). */
const readMs = 5_000;

/**
 * Returns the target with AES-GCM as its first cipher, if the configuration of the person permits that cipher. With the AES instructions
 * of a processor, it is several times faster than ChaCha20, the default of OpenSSH. Never rejects: the login reports a fault of ssh.
 */
export async function preferFastCipher(target: Target, { env, cwd }: { env: Env; cwd: string }): Promise<Target> {
  const [program = '', ...own] = target.command;
  const reading = promisify(execFile)(program, [...own, '-G', '--', target.destination], { env, cwd, timeout: readMs });
  const { stdout } = await reading.catch(() => ({ stdout: '' }));
  const permitted = /^ciphers (\S+)$/m.exec(stdout)?.[1]?.split(',') ?? [];
  const fast = permitted.filter((cipher) => cipher.includes('-gcm@'));
  if (fast.length === 0) return target;
  return { ...target, command: [...target.command, '-o', `Ciphers=${[...new Set([...fast, ...permitted])].join()}`] };
}
