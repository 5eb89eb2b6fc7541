// A TCP proxy that adds latency and counts bytes. Unlike `tc netem`, it needs neither root nor a kernel module.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** Listens on a free port of loopback, and returns it. */
async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

export async function findFreePort() {
  const server = createServer();
  const port = await listen(server);
  await once(server.close(), 'close');
  return port;
}

/**
 * Forwards connections to a port of loopback, and makes each round trip `latencyMs` longer. Timers have a resolution of 1 ms, so one
 * direction has the whole delay. `readBytes` returns what the clients have received.
 */
export async function openSlowLink(target, latencyMs) {
  let bytes = 0;
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target, host: '127.0.0.1', noDelay: true });
    for (const socket of [near, far]) socket.on('error', () => socket.destroy());
    near.on('close', () => far.destroy()).pipe(far);
    far.on('close', () => setTimeout(() => near.end(), latencyMs));
    far.on('data', (chunk) => {
      bytes += chunk.length;
      setTimeout(() => near.write(chunk), latencyMs);
    });
  });
  return { port: await listen(server), readBytes: () => bytes, close: () => void server.close() };
}
