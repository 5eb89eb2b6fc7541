import { ConfigError, type CredentialFile } from '@das/platform';
import { ServerCredentials, experimental } from '@grpc/grpc-js';
import { readClientCa, readOwnIdentity } from '../cluster/tls-files.js';
import type { GrpcConfig } from './grpc.config.js';

type Listener<Update> = (update: Update) => void;

/**
 * Returns the certificates for mutual TLS: the user's with DAS_TLS_CA, otherwise the ones of the node's credential. `now` is in ms since 1970.
 * @throws ConfigError if there are none, or if a file is not usable.
 */
export function createGrpcCredentials(config: GrpcConfig, file: CredentialFile, now: number): ServerCredentials {
  if (config.DAS_TLS_CA !== undefined) {
    const own = readOwnIdentity(config, now);
    const identities = own ? [{ cert_chain: own.cert, private_key: own.key }] : [];
    return ServerCredentials.createSsl(readClientCa(config.DAS_TLS_CA, now), identities, true);
  }
  if (file.current?.tls === undefined) {
    const message = 'needs certificates; start the cluster with --bind (docs/guides/integrate/grpc.md)';
    throw new ConfigError([{ variable: 'DAS_GRPC_PORT', message }]);
  }
  const provider = provideCertificates(file);
  return experimental.createCertificateProviderServerCredentials(provider, provider, true);
}

/** Passes each renewed certificate to the server. */
function provideCertificates(file: CredentialFile): experimental.CertificateProvider {
  const stops = new Map<unknown, () => void>();
  const follow =
    <Update>(read: () => Update) =>
    (listener: Listener<Update>): void => {
      const update = (): void => listener(read());
      stops.set(listener, file.onChange(update));
      // grpc-js adds the watcher of its server only after this call.
      queueMicrotask(update);
    };
  const stop = (listener: unknown): void => stops.get(listener)?.();
  const toBytes = (pem = ''): Buffer => Buffer.from(pem);
  return {
    addCaCertificateListener: follow(() => ({ caCertificate: toBytes(file.current?.ca) })),
    addIdentityCertificateListener: follow(() => ({
      certificate: toBytes(file.current?.tls?.certificate),
      privateKey: toBytes(file.current?.tls?.key),
    })),
    removeCaCertificateListener: stop,
    removeIdentityCertificateListener: stop,
  };
}
