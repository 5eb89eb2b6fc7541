import { once } from 'node:events';
import { type RequestListener, type Server, createServer, globalAgent } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { requestHttp } from './request-http.js';

describe('requestHttp', () => {
  let server: Server;
  const serve = async (listener: RequestListener): Promise<string> => {
    await once((server = createServer(listener).listen(0, '127.0.0.1')), 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  };
  afterEach(() => server.close().closeAllConnections());

  it('sends a body, and follows no redirect', async () => {
    const url = await serve((request, response) => request.pipe(response.writeHead(302, { Location: '/other' })));
    const response = await requestHttp(url, { method: 'DELETE', body: 'grüß' });
    expect(response).toMatchObject({ ok: false, status: 302 });
    expect(response.headers.get('Location')).toBe('/other');
    expect(await response.text()).toBe('grüß');
  });

  it('writes each chunk of a blob before it reads the next, which may use the same buffer', async () => {
    const url = await serve((request, response) => request.pipe(response));
    const buffer = Buffer.alloc(3);
    async function* reuseBuffer(): AsyncGenerator<Uint8Array, void> {
      for (const letter of 'abc') yield buffer.fill(letter);
    }
    const body = Object.defineProperties(new Blob([]), { size: { value: 9 }, stream: { value: reuseBuffer } });
    expect(await (await requestHttp(url, { method: 'POST', body })).text()).toBe('aaabbbccc');
  });

  /** Expires the time limit of the client's connection. */
  const expire = (port?: number): unknown =>
    Object.values(globalAgent.sockets)
      .flat()
      .find((socket) => socket?.localPort === port)
      ?.emit('timeout');

  it('gives up on a silent server', async () => {
    await expect(requestHttp(await serve(({ socket }) => expire(socket.remotePort)))).rejects.toThrow('no data for');
  });

  it('reads the response that has arrived while the process was suspended', async () => {
    const url = await serve(({ socket }, response) =>
      setImmediate(() => response.end('hello', () => expire(socket.remotePort))),
    );
    expect(await (await requestHttp(url)).text()).toBe('hello');
  });

  it('reuses the connection of an unread response, and replaces it if the server closes it', async () => {
    const ports: unknown[] = [];
    const url = await serve(({ socket }, response) =>
      ports.push(socket.remotePort) === 2 ? socket.destroy() : response.end('hello'),
    );
    await Promise.all([once(globalAgent, 'free'), requestHttp(url)]);
    expect(await (await requestHttp(url)).text()).toBe('hello');
    expect(ports.map((port) => port === ports[0])).toEqual([true, true, false]);
  });

  it('rejects with the reason of the signal', async () => {
    const stop = new AbortController();
    const url = await serve(() => stop.abort('late'));
    await expect(requestHttp(url, { signal: stop.signal })).rejects.toBe('late');
  });

  it('fails the body if it is cut off', async () => {
    const url = await serve((_, response) => response.write('half'));
    const { body } = await requestHttp(url);
    server.closeAllConnections();
    await expect(text(body)).rejects.toMatchObject({ code: 'ECONNRESET' });
  });
});
