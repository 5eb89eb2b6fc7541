// Observes the web page in Chromium: interrupted connections, and the lines of a log.
import { createServer, request } from 'node:http';

/** Starts a reverse proxy that serves the node at `target` below the URL path `prefix`. */
export async function startProxy(target, prefix = '') {
  const server = createServer((incoming, outgoing) => {
    const { url = '', method, headers } = incoming;
    if (!url.startsWith(`${prefix}/`)) return void outgoing.writeHead(404).end();
    const forwarded = request(target + url.slice(prefix.length), { method, headers }, (response) => {
      outgoing.writeHead(response.statusCode ?? 502, response.headers);
      response.pipe(outgoing);
    });
    forwarded.on('error', () => outgoing.destroy());
    outgoing.on('close', () => forwarded.destroy());
    incoming.pipe(forwarded);
  });
  const listen = (port) => new Promise((resolve) => server.listen(port, '127.0.0.1', resolve));
  await listen(0);
  const { port } = server.address();
  const close = () => {
    server.close();
    server.closeAllConnections();
  };
  return { url: `http://127.0.0.1:${port}${prefix}`, close, reopen: () => listen(port) };
}

/** Closes all connections of a page, and accepts no new ones until the page reports the problem. Resolves when the page is connected again. */
export async function interrupt(page, proxy) {
  const banner = page.getByRole('region', { name: 'Connection' });
  proxy.close();
  await banner.waitFor();
  await proxy.reopen();
  await banner.waitFor({ state: 'hidden' });
}

/** Scrolls through the log of a page, which draws only the visible lines. Returns the text of all lines. */
export const readLog = (page) =>
  page.getByRole('log', { name: 'Log' }).evaluate(async (box) => {
    const lines = new Map();
    const nextFrame = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    for (let top = 0; top < box.scrollHeight; top += box.clientHeight) {
      box.scrollTo({ top });
      await nextFrame();
      for (const line of box.querySelectorAll('p'))
        lines.set(Math.round(line.getBoundingClientRect().top + box.scrollTop), line.lastChild.textContent);
    }
    return [...lines].sort(([one], [other]) => one - other).map(([, text]) => text);
  });
