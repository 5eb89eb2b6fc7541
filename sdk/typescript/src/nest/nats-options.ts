import type { Type } from '@nestjs/common';
import { readNatsCredential } from './nats-credential.js';

/** The address of NATS, and either a credential or a token. */
export interface NatsAccess {
  /** Such as `tls://127.0.0.1:4222`, or several addresses separated by commas. `das env` prints it as `NATS_URL`. */
  readonly url: string | undefined;
  /** The content of the file of `das token create USER --nats-credential FILE`. */
  readonly credential?: string | Uint8Array | undefined;
  /** The token of a cluster on this machine, or of a NATS server of your own. It has all rights. */
  readonly token?: string | undefined;
}

/** The options of one client of Nest's `ClientsModule`, without its `name`. */
export interface NatsClientOptions {
  /** A subclass of Nest's `ClientNats`. Its type is open, so that these declarations do not need `@nestjs/microservices`. */
  readonly customClass: Type;
  readonly options: Record<string, unknown>;
}

interface Packet {
  readonly pattern: unknown;
}
type Callback = (reply: { readonly err: Error }) => void;
type ClientNats = new (options: object) => { publish(packet: Packet, callback: Callback): () => void };

/** Loads the package only when it is needed. Bundlers cannot see this call, so they do not look for the package either. */
function loadClientNats(): ClientNats {
  const load = process.getBuiltinModule('node:module').createRequire(import.meta.url);
  try {
    return (load('@nestjs/microservices') as { ClientNats: ClientNats }).ClientNats;
  } catch (cause) {
    throw new Error('createNatsOptions cannot load @nestjs/microservices; install it with npm', { cause });
  }
}

/** No option of Nest's client can change a subject or refuse an event, so this needs a subclass. */
function createClientClass(sender: string): Type {
  return class DasClientNats extends loadClientNats() {
    override publish(packet: Packet, callback: Callback): () => void {
      const { pattern } = packet;
      if (typeof pattern === 'string' && /^[a-z-]+\.[a-z-]+$/.test(pattern))
        return super.publish({ ...packet, pattern: `das.v1.${pattern}.${sender}` }, callback);
      const message = `${JSON.stringify(pattern)} is no pattern; send only the name of a request, such as jobs.submit`;
      callback({ err: new TypeError(message) });
      return () => undefined;
    }

    emit(): never {
      throw new TypeError('emit cannot report that the cluster has refused a request; use send, and await its reply');
    }
  };
}

/**
 * Returns the options with which Nest's `ClientProxy` sends requests such as `jobs.submit` to the cluster. Its method `emit` throws. As with
 * every `ClientProxy`, `send` has no timeout, so add one. It needs `@nestjs/microservices`, and the NATS package that Nest names.
 * @example ClientsModule.register([{ name: 'DAS', ...createNatsOptions({ url, credential: readFileSync(file) }) }])
 * @throws TypeError if an option is missing or invalid; Error if `@nestjs/microservices` is not installed.
 */
export function createNatsOptions({ url, credential, token }: NatsAccess): NatsClientOptions {
  if (!url) throw new TypeError('createNatsOptions needs the option url; `das env` prints it as NATS_URL');
  if ((credential === undefined) === (token === undefined))
    throw new TypeError('createNatsOptions needs either the option credential or the option token');
  const servers = url.split(',').map((server) => server.trim());
  const usesTls = servers.some((server) => server.startsWith('tls://'));
  // The library ignores the scheme of an address, and would send the token without TLS.
  const { sender, options } =
    credential === undefined
      ? { sender: 'nest', options: { token, ...(usesTls && { tls: {} }) } }
      : readNatsCredential(Buffer.from(credential).toString(), usesTls);
  return { customClass: createClientClass(sender), options: { servers, maxReconnectAttempts: -1, ...options } };
}
