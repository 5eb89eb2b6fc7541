import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { AnnouncedServers } from './announced-servers.js';

/** A clock whose timeouts never expire. */
class PatientClock extends SystemClock {
  override callAfter() {
    return () => undefined;
  }
}

async function findFallback(home: string, natsUrl: string): Promise<string | undefined> {
  const servers = new AnnouncedServers({ home, natsUrl, clock: new PatientClock(), note: () => undefined });
  await servers.start();
  servers.stop();
  return servers.fallbackUrl;
}

/** Starts nodes once while a server announces itself and `others`. Then stops the server, and returns its address. */
async function joinOnce(home: string, others: readonly string[]): Promise<string> {
  const server = createServer((socket) => {
    const info = JSON.stringify({ connect_urls: [address, ...others] });
    socket
      .on('error', () => undefined)
      .resume()
      .end(`INFO ${info}\r\n`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await findFallback(home, `nats://${address}`);
  await once(server.close(), 'close');
  return address;
}

describe('the servers that a NATS cluster announces', () => {
  const others = ['127.0.0.1:1', '[::1]:2'];

  it.each(['nats', 'tls'])('are known at the next start, while the given server is down (%s)', async (scheme) => {
    const home = createTestFolder();
    const address = await joinOnce(home, others);
    expect(await findFallback(home, `${scheme}://${address}`)).toBe(`${scheme}://127.0.0.1:1,${scheme}://[::1]:2`);
  });

  it('are not used for another cluster', async () => {
    const home = createTestFolder();
    await joinOnce(home, others);
    expect(await findFallback(home, 'nats://127.0.0.1:3')).toBeUndefined();
  });

  it.each(['a b:1', 'one:1,two:2', 'one:99999'])('are ignored if one is invalid: %s', async (invalid) => {
    const home = createTestFolder();
    expect(await findFallback(home, `nats://${await joinOnce(home, [invalid])}`)).toBeUndefined();
  });
});
