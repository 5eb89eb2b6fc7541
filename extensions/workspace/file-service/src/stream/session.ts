/*
 * A session is a second connection between the ends of a stream, which SSH protects instead of TLS (ADR 20). Each end proves on it that it
 * has the stream, with a value that is exported from the keys of TLS (RFC 8446, section 7.5). So a session grants nothing by itself.
 */
import { createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

/** The profile of a login shell may print this much before the proof of the node (bytes). */
const preambleBytesMax = 1 << 20;

type Stream = Duplex & Pick<TLSSocket, 'exportKeyingMaterial'>;

const exportSecrets = (stream: Stream) => {
  const bytes = stream.exportKeyingMaterial(40, 'EXPORTER-das-session', Buffer.alloc(0));
  return { socketName: bytes.toString('hex', 32), ofNode: bytes.subarray(0, 16), ofService: bytes.subarray(16, 32) };
};

/**
 * The end of the node: waits for one session, on the Unix socket whose path `locate` returns. Resolves with undefined if the stream ends
 * first, or if the session fails. The socket leaves no file.
 */
export async function acceptSession(stream: Stream, locate: (name: string) => string): Promise<Duplex | undefined> {
  const { socketName, ofNode, ofService } = exportSecrets(stream);
  const server = createServer();
  const session = await new Promise<Duplex | undefined>((resolve) => {
    stream.once('close', () => resolve(undefined));
    server.maxConnections = 1;
    server.on('error', () => resolve(undefined)).once('connection', resolve);
    server.listen(locate(socketName));
  }).finally(() => server.close());
  session?.write(ofNode);
  return session && expectProof(stream, session, ofService);
}

/** The end of the file service. `dial` connects to a socket of the node. Resolves with undefined unless that node has answered. */
export async function offerSession(
  stream: Stream,
  dial: (socketName: string) => Promise<Duplex | undefined>,
): Promise<Duplex | undefined> {
  const { socketName, ofNode, ofService } = exportSecrets(stream);
  const dialed = await dial(socketName);
  const session = dialed && (await expectProof(stream, dialed, ofNode));
  session?.write(ofService);
  return session;
}

/** Resolves with the session, paused just behind the proof. The session ends with the stream at the latest. */
function expectProof(stream: Stream, session: Duplex, proof: Buffer): Promise<Duplex | undefined> {
  return new Promise((resolve) => {
    let tail = Buffer.alloc(0);
    let bytes = 0;
    const read = (chunk: Buffer): void => {
      tail = Buffer.concat([tail.subarray(-proof.length), chunk]);
      const at = tail.indexOf(proof);
      if (at < 0) return void ((bytes += chunk.length) > preambleBytesMax && session.destroy());
      session.off('data', read).pause();
      session.unshift(tail.subarray(at + proof.length));
      resolve(session);
    };
    session.on('error', () => undefined).once('close', () => resolve(undefined));
    session.on('data', read);
    stream.once('close', () => session.destroy());
    if (stream.destroyed) session.destroy();
  });
}
