import { once } from 'node:events';
import { type Server, createServer } from 'node:net';
import { type Ended, startProcess } from '../support/command-line.js';

/** Debian's interpreter, for which `python3-grpcio` is installed. */
export const python = '/usr/bin/python3';

/** Runs a shell command line in `folder`. */
export const runLine = (folder: string, line: string): Promise<Ended> =>
  startProcess(['/bin/bash', '-ec', line], folder, process.env).ended;

/** Parses the messages that grpcurl prints. */
export const parseMessages = <T>(text: string): T[] => JSON.parse(`[${text.replaceAll('}\n{', '},{')}]`) as T[];

async function listen(port: number): Promise<Server | undefined> {
  const server = createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => server,
    () => undefined,
  );
}

/** Returns the first of `count` consecutive free ports. They are below the range from which the system assigns ports. */
export async function findFreePorts(count: number): Promise<number> {
  for (let first = 12_000 + (process.pid % 1_000) * 10; ; first += count) {
    const servers = await Promise.all(Array.from({ length: count }, (_, index) => listen(first + index)));
    for (const server of servers) if (server !== undefined) await once(server.close(), 'close');
    if (!servers.includes(undefined)) return first;
  }
}
