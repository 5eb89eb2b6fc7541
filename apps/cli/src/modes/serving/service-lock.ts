import { createHash } from 'node:crypto';
import { createServer } from 'node:net';
import type { Cancel } from '@das/kernel';

/**
 * Makes this process the only file service of a job. Returns the function that releases the lock, or undefined if another process has it.
 * The lock is an abstract socket, so it ends with its process and leaves no file. Its name comes from the key, which other users do not know.
 * @throws the error of the system.
 */
export function takeServiceLock(key: string): Promise<Cancel | undefined> {
  const name = createHash('sha256').update(`file service ${key}`).digest('hex');
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(undefined) : reject(error),
    );
    server.listen(`\0das-files-${name}`, () => resolve(() => void server.close()));
  });
}
