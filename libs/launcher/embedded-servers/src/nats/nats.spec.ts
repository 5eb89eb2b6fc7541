import { once } from 'node:events';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { identify } from '@das/cluster-home';
import { StartError } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { connect } from '@nats-io/transport-node';
import { type NatsServer, findNatsServer, startNatsServer } from './nats.js';

describe('startNatsServer', () => {
  needs('nats');
  let dir: string;
  const started: NatsServer[] = [];
  const start = async (options: Partial<Parameters<typeof startNatsServer>[0]> = {}): Promise<NatsServer> => {
    const server = await startNatsServer({ dir, ...options });
    started.push(server);
    return server;
  };
  beforeEach(() => {
    dir = createTestFolder();
  });
  afterEach(async () => {
    await Promise.all(started.splice(0).map((server) => server.stop()));
  });

  it('resolves when the server accepts connections with the token and payloads of 2 MiB', async () => {
    const server = await start();
    const client = await connect({ servers: server.url, token: server.token });
    expect(client.info?.max_payload).toBe(2 * 1024 * 1024);
    await client.close();
  });

  it('writes the token to a file that only this user can read, and not to the process list', async () => {
    const server = await start({ token: 'the-secret' });
    expect((await stat(join(dir, 'nats.conf'))).mode & 0o777).toBe(0o600);
    expect(await readFile(`/proc/${server.pid}/cmdline`, 'utf8')).not.toContain('the-secret');
  });

  it('returns a server that exits after stop and kill, which can be called twice', async () => {
    for (const end of ['stop', 'kill'] as const) {
      const server = await start();
      const pid = server.pid ?? 0;
      await server[end]();
      await server[end]();
      expect(await identify(pid)).toBeUndefined();
      expect(server.pid).toBeUndefined();
    }
  });

  it('returns a server that keeps its address and token after a restart', async () => {
    const server = await start();
    const { url, pid } = server;
    await server.restart();
    expect(server.url).toBe(url);
    expect(server.pid).not.toBe(pid);
    await (await connect({ servers: url, token: server.token })).close();
  });

  it('reports that the requested port is in use, by another program or another NATS server', async () => {
    const { port } = await start();
    const second = createTestFolder();
    const other = createServer((socket) => socket.end('hello\r\n')).listen(0, '127.0.0.1');
    await once(other, 'listening');
    try {
      for (const taken of [port, (other.address() as AddressInfo).port]) {
        const failed = startNatsServer({ dir: second, port: taken });
        await expect(failed).rejects.toThrow(new RegExp(`port ${taken} is in use`));
      }
    } finally {
      other.close();
    }
  });

  it('reports the error of a program that exits during its start', async () => {
    await expect(start({ binary: '/bin/false' })).rejects.toThrow(/nats-server exited during its start/);
    await expect(start({ binary: '/no/such/program' })).rejects.toThrow(/ENOENT/);
  });
});

describe('findNatsServer', () => {
  it('searches PATH first', async () => {
    const dir = createTestFolder();
    await writeFile(join(dir, 'nats-server'), '', { mode: 0o755 });
    expect(findNatsServer(`/nowhere:${dir}`, [])).toBe(join(dir, 'nats-server'));
  });

  it('explains how to install the program if it is missing', async () => {
    const failed = await Promise.resolve()
      .then(() => findNatsServer('/nowhere', []))
      .catch((error: unknown) => error);
    expect(failed).toBeInstanceOf(StartError);
    expect((failed as StartError).hint).toBe('das doctor --install');
  });
});
