import { closeSync, openSync } from 'node:fs';
import { type Socket, connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { toDescriptorPath, tryOr } from '@das/kernel';
import type { z } from 'zod';

/** Returns the private folder in which the supervisor of a home keeps its hosts, its uploads and its control socket. */
export const getSshFolder = (home: string): string => join(home, 'ssh');

/** Returns a path of the control socket that fits into 107 bytes. It is valid until `close`. @throws Error of the file system. */
export function openSocketPath(home: string): { readonly path: string; close(): void } {
  const folder = openSync(getSshFolder(home), 'r');
  return { path: `${toDescriptorPath(folder)}/control`, close: () => closeSync(folder) };
}

/** Returns a connection to the control socket, or undefined if no supervisor listens. */
export async function dialControl(home: string): Promise<Socket | undefined> {
  const place = tryOr(() => openSocketPath(home), undefined);
  if (place === undefined) return undefined;
  return new Promise<Socket | undefined>((resolve) => {
    const socket = connect(place.path, () => resolve(socket)).on('error', () => resolve(undefined));
  }).finally(() => place.close());
}

/** Calls `onMessage` for each line. An invalid line closes the socket. Returns the function that sends a message. */
export function exchangeLines<In>(
  socket: Socket,
  schema: z.ZodType<In>,
  onMessage: (message: In) => void,
): (message: object) => void {
  createInterface({ input: socket })
    .on('error', () => socket.destroy())
    .on('line', (line) => {
      const message = tryOr(() => schema.parse(JSON.parse(line)), undefined);
      if (message === undefined) socket.destroy();
      else onMessage(message);
    });
  return (message) => void (socket.writable && socket.write(`${JSON.stringify(message)}\n`));
}
