import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import type { CredentialFile } from '@das/platform';
import { createTestFolder } from '@das/testing/folder';
import { Server } from '@grpc/grpc-js';
import { createGrpcCredentials } from './grpc-credentials.js';
import type { GrpcConfig } from './grpc.config.js';

/** Creates a certificate that is its own CA. `file` contains the key too. */
function createIdentity(name: string) {
  const file = join(createTestFolder(), 'identity.pem');
  const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=${name}`.split(' ');
  execFileSync('openssl', [...words, '-keyout', file, '-out', file], { stdio: 'pipe' });
  return { file, pem: readFileSync(file, 'utf8') };
}

/** Returns whether the server begins HTTP/2. With TLS 1.3, a client learns of a refusal only after its handshake. */
const isServed = (port: number, ca: string, pem?: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({
      port,
      host: '127.0.0.1',
      servername: 'node',
      ALPNProtocols: ['h2'],
      ca,
      key: pem,
      cert: pem,
    });
    socket.on('error', () => undefined).once('close', () => resolve(socket.bytesRead > 0));
    socket.once('data', () => socket.destroy());
  });

it.each(['the cluster', 'DAS_TLS_CA'])(
  'serves only gRPC clients with a certificate from the CA of %s',
  async (source) => {
    const node = createIdentity('node');
    const client = createIdentity('client');
    const stranger = createIdentity('client');
    const own = { DAS_TLS_CA: client.file, DAS_TLS_CERT: node.file, DAS_TLS_KEY: node.file };
    // With DAS_TLS_CA, the CA of the cluster no longer counts.
    const [config, ca] = source === 'DAS_TLS_CA' ? [own, stranger.pem] : [{}, client.pem];
    const file = { current: { ca, tls: { key: node.pem, certificate: node.pem } }, onChange: () => () => undefined };
    const credentials = createGrpcCredentials(config as GrpcConfig, file as unknown as CredentialFile, Date.now());
    const server = new Server();
    try {
      const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', credentials);
      const served = [client.pem, stranger.pem, undefined].map((pem) => isServed(port, node.pem, pem));
      expect(await Promise.all(served)).toEqual([true, false, false]);
    } finally {
      server.forceShutdown();
    }
  },
);
