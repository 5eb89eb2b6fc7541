import { readFile } from 'node:fs/promises';
import { Agent } from 'node:http';
import { type Socket, type TcpNetConnectOpts, connect } from 'node:net';
import { UsageError } from '@das/kernel';
import { type Env, PinMismatchError, computePin, fetchPinnedCa } from '@das/platform/basics';
import { listRunningUrls } from '../cluster-state.js';

/** Returns the certificates in DAS_CA_FILE, if it is set. @throws UsageError. */
export async function readCaFile({ DAS_CA_FILE: file }: Env): Promise<string | undefined> {
  if (!file) return undefined;
  const text = await readFile(file, 'utf8').catch(() => '');
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text;
  throw new UsageError(`${file} cannot be read, or contains no certificate`, {
    field: 'DAS_CA_FILE',
    expected: 'a copy of ca.crt from the home of the cluster',
  });
}

/**
 * Returns the CA that the pin of a token names: `known` if it has this pin, otherwise the CA of the first node that has it.
 * @throws UsageError if an address has no TLS; PinMismatchError; the system's error if no node responds.
 */
export async function findPinnedCa(urls: readonly string[], pin: string, known: string | undefined): Promise<string> {
  const plain = urls.find((url) => !url.startsWith('https:'));
  if (plain !== undefined)
    throw new UsageError(`the token belongs to a cluster with TLS, so it is not sent to ${plain}`, {
      hint: `use ${plain.replace('http:', 'https:')}`,
    });
  if (known !== undefined && computePin(known) === pin) return known;
  return Promise.any(urls.map((url) => fetchPinnedCa(url, pin))).catch(({ errors }: AggregateError) => {
    throw errors.find((error) => error instanceof PinMismatchError) ?? errors[0];
  });
}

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
