import { Agent } from 'node:http';
import { type Socket, type TcpNetConnectOpts, connect } from 'node:net';
import { listRunningUrls } from '../cluster-state.js';

/** An idle connection is closed after this time (ms), as by the global agent. */
const idleMs = 5_000;

/**
 * Creates an agent that connects only to the running nodes of a home. Without TLS, nothing else identifies a node: after it has stopped,
 * any user of this machine can open its port and wait for the token.
 */
export function createHomeAgent(home: string): Agent {
  const open = async (options: TcpNetConnectOpts): Promise<Socket> => {
    const ports = (await listRunningUrls(home)).map((url) => Number(new URL(url).port || 80));
    if (ports.includes(Number(options.port))) return connect(options);
    throw Object.assign(new Error('the node has stopped'), { code: 'ECONNREFUSED' });
  };
  const createConnection = (options: TcpNetConnectOpts, done: (error: unknown, socket?: Socket) => void): void =>
    void open(options).then((socket) => done(null, socket), done);
  return Object.assign(new Agent({ keepAlive: true, timeout: idleMs }), { createConnection });
}
