import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';

/**
 * Returns the address of this machine at which a host can reach it. To find the address, connects a UDP socket to the host. This selects a
 * route, but sends no packets. Returns undefined if there is no route to the host.
 */
export async function findLocalAddress(host: string, port: number): Promise<string | undefined> {
  const found = await lookup(host).catch(() => undefined);
  if (found === undefined) return undefined;
  const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4');
  try {
    return await new Promise<string>((resolve, reject) => {
      socket.once('error', reject);
      socket.once('connect', () => resolve(socket.address().address));
      socket.connect(port, found.address);
    });
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}
