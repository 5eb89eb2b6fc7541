// A TCP proxy that adds latency and limits the rate. Unlike `tc netem`, it needs neither root nor a kernel module.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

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

/** Waits until a port of loopback accepts connections. @throws the last error after 10 s. */
export async function waitForPort(port) {
  for (const deadline = performance.now() + 10_000; ; await sleep(20)) {
    const socket = connect(port, '127.0.0.1');
    try {
      await once(socket, 'connect');
      return void socket.destroy();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}

/** The bytes that a link holds before it pauses the sender, in addition to those on their way. */
const bufferBytes = 128 * 1024;

/** Returns a function that copies one direction of a connection. All connections share its rate (bytes per ms). */
function createDirection(delayMs, rate) {
  let freeAt = 0;
  return (from, to) => {
    const queue = [];
    const send = () => {
      while (queue[0]?.dueAt <= performance.now()) to.write(queue.shift().chunk);
      if (queue.length > 0) setTimeout(send, queue[0].dueAt - performance.now());
      else if (from.destroyed) to.end();
    };
    from.on('close', () => queue.length === 0 && to.end());
    from.on('data', (chunk) => {
      const now = performance.now();
      freeAt = Math.max(freeAt, now) + chunk.length / rate;
      if (queue.push({ chunk, dueAt: freeAt + delayMs }) === 1) send();
      const fullMs = freeAt - now - bufferBytes / rate;
      if (fullMs <= 0) return;
      from.pause();
      setTimeout(() => from.resume(), fullMs);
    });
  };
}

/**
 * Forwards connections to a port of loopback, makes each round trip `latencyMs` longer, and limits each direction to `megabits` per second.
 * Timers have a resolution of 1 ms, so one direction has the whole delay.
 */
export async function openSlowLink(target, latencyMs, megabits = Infinity) {
  const [copyUp, copyDown] = [0, latencyMs].map((delayMs) => createDirection(delayMs, 125 * megabits));
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target, host: '127.0.0.1', noDelay: true });
    for (const socket of [near, far]) socket.on('error', () => socket.destroy());
    copyUp(near, far);
    copyDown(far, near);
  });
  return { port: await listen(server), close: () => void server.close() };
}
