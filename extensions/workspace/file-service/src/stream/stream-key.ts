/* The ends of a stream agree on a key with X25519, and use it as a pre-shared key of TLS 1.3 (RFC 8446, section 2.2). So the rendezvous sees no content. */
import { createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

/** With a pre-shared key, OpenSSL needs a cipher with SHA-256. */
const tlsOptions = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const;
/** The other end may still be dialing (ms). */
const handshakeMs = 10_000;

/** The key pair of one end. The node is the client of TLS, and the file service the server. */
export class StreamKey {
  readonly #pair = generateKeyPairSync('x25519');
  readonly publicKey = this.#pair.publicKey.export({ type: 'spki', format: 'der' }).toString('base64');

  /** Encrypts a connection. @throws Error if the other end is silent, or lacks the key that `otherKey` names. The socket is closed then. */
  secure(socket: Socket, otherKey: string, role: 'node' | 'service'): Promise<TLSSocket> {
    const securing = new Promise<TLSSocket>((resolve, reject) => {
      const psk = this.#agree(otherKey);
      socket.once('close', () => reject(new Error('the other end has not answered')));
      (role === 'node' ? connect : accept)(socket, psk, resolve, reject);
    });
    return securing.catch((error: unknown) => {
      socket.destroy();
      throw error;
    });
  }

  #agree(otherKey: string): Buffer {
    const publicKey = createPublicKey({ key: Buffer.from(otherKey, 'base64'), type: 'spki', format: 'der' });
    const secret = diffieHellman({ privateKey: this.#pair.privateKey, publicKey });
    return Buffer.from(hkdfSync('sha256', secret, '', 'das file stream', 32));
  }
}

type Handshake = (
  socket: Socket,
  psk: Buffer,
  done: (secured: TLSSocket) => void,
  fail: (error: Error) => void,
) => void;

const connect: Handshake = (socket, psk, done, fail) => {
  const secured = process.getBuiltinModule('node:tls').connect({
    ...tlsOptions,
    socket,
    pskCallback: () => ({ psk, identity: 'node' }),
    // Node.js calls this function only if the server has sent a certificate instead of using the key.
    checkServerIdentity: () => new Error('the other end does not know the key'),
    rejectUnauthorized: true,
  });
  secured.on('error', fail).setTimeout(handshakeMs, () => secured.destroy());
  secured.once('secureConnect', () => done(secured.setTimeout(0)));
};

/** The server has no certificate, so no handshake succeeds without the key. */
const accept: Handshake = (socket, psk, done, fail) => {
  const options = { ...tlsOptions, pskCallback: () => psk, handshakeTimeout: handshakeMs };
  const server = process.getBuiltinModule('node:tls').createServer(options, done);
  server.on('tlsClientError', fail).emit('connection', socket);
};
