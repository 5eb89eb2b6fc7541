import { once } from 'node:events';
import { type Socket, createConnection } from 'node:net';
import type { ConnectionOptions, NatsConnection, ServerInfo } from '@nats-io/nats-core';
import { NatsConnectionImpl, setTransportFactory } from '@nats-io/nats-core/internal';
import { NodeTransport, nodeResolveHost } from '@nats-io/transport-node/lib/node_transport.js';
import { ReadPacer } from '../read-pacer.js';

/** `path`: a Unix socket that replaces the connection to the server. */
type Options = ConnectionOptions & { readonly path?: string };

/**
 * A NATS server sends one line before TLS begins. The client library keeps all bytes that arrive with this line, and later treats them as
 * part of the encrypted stream. Someone on the path could append a message there, so this transport refuses further bytes.
 */
class StrictTransport extends NodeTransport {
  override async dial(address: Parameters<NodeTransport['dial']>[0]): Promise<Socket> {
    const { path } = this.options as Options;
    if (path === undefined) return super.dial(address);
    const socket = createConnection(path);
    await once(socket, 'connect');
    return socket;
  }

  override async peekInfo(): Promise<ServerInfo> {
    const info = await super.peekInfo();
    const received = Buffer.concat(this.yields);
    if ((info.tls_required || info.tls_available) && received.indexOf('\n') !== received.length - 1)
      throw new Error('the server sent unencrypted data after its greeting');
    return info;
  }

  override setupHandlers(): void {
    super.setupHandlers();
    const { socket } = this;
    const pacer = new ReadPacer();
    socket.on('data', ({ length }: Buffer) => {
      if (!pacer.mustPauseAfter(length)) return;
      socket.pause();
      setImmediate(() => socket.resume());
    });
  }
}

/** Replaces `connect` of the client library. */
export function connect(options: Options): Promise<NatsConnection> {
  setTransportFactory({ factory: () => new StrictTransport(), dnsResolveFn: nodeResolveHost });
  return NatsConnectionImpl.connect(options);
}
