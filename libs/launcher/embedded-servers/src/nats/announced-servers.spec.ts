import { createTestFolder } from '@das/testing/folder';
import { AnnouncedServers } from './announced-servers.js';

/** Starts nodes with the given URL, lets them hear the announcements, and returns their further URLs. */
async function runNodes(home: string, natsUrl: string, ...announcements: string[][]): Promise<string | undefined> {
  const servers = new AnnouncedServers({ home, natsUrl, note: () => undefined });
  await servers.load();
  for (const addresses of announcements) servers.record(addresses);
  await servers.flush();
  return servers.fallbackUrl;
}

describe('the servers that a NATS cluster announces', () => {
  const all = ['one:1', 'two:2', '[::1]:3'];

  it.each(['nats', 'tls'])('are known at the next start (%s)', async (scheme) => {
    const home = createTestFolder();
    await runNodes(home, `${scheme}://one:1`, all);
    expect(await runNodes(home, `${scheme}://one:1`)).toBe(`${scheme}://[::1]:3,${scheme}://two:2`);
  });

  it('are kept while they are down, and forgotten when they are replaced', async () => {
    const home = createTestFolder();
    expect(await runNodes(home, 'nats://one:1', all, ['two:2'], [])).toBe('nats://[::1]:3,nats://two:2');
    await runNodes(home, 'nats://one:1', ['one:1', 'two:2', 'new:4']);
    expect(await runNodes(home, 'nats://one:1')).toBe('nats://new:4,nats://two:2');
  });

  it('come before a given server that was replaced', () => {
    const natsUrl = 'tls://10.0.0.1:1,tls://10.0.0.2:1';
    const servers = new AnnouncedServers({ home: createTestFolder(), natsUrl, note: () => undefined });
    expect(servers.putFirst(natsUrl)).toBe(natsUrl);
    servers.record(['10.0.0.2:1', '10.0.0.4:1']);
    expect(servers.putFirst(natsUrl)).toBe('tls://10.0.0.2:1,tls://10.0.0.4:1,tls://10.0.0.1:1');
    expect(servers.putFirst('tls://name:1')).toBe('tls://name:1');
    return servers.flush();
  });

  it('are not used for another cluster', async () => {
    const home = createTestFolder();
    await runNodes(home, 'nats://one:1', all);
    expect(await runNodes(home, 'nats://other:1')).toBeUndefined();
  });

  it.each(['a b:1', 'one:1,two:2', 'one:99999'])('are ignored if one is invalid: %s', async (invalid) => {
    expect(await runNodes(createTestFolder(), 'nats://one:1', ['two:2', invalid])).toBeUndefined();
  });
});
