import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';

/** Connects the socket `bus` in a folder with a port on loopback, as a relay does. Disposing the result closes the socket. */
export async function openTestTunnel(folder: string, port: number): Promise<Disposable> {
  const server = createServer((socket) => {
    const onward = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [socket, onward],
      [onward, socket],
    ] as const)
      from.on('error', () => to.destroy()).pipe(to);
  });
  await once(server.listen(join(folder, 'bus')), 'listening');
  return { [Symbol.dispose]: () => void server.close() };
}
