import type { Server } from 'node:http';
import { promisify } from 'node:util';
import { Injectable, NotFoundException, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type WebSocket, WebSocketServer } from 'ws';
import { ExecutionsService } from './executions.service.js';

const streamPath = /^\/command-router\/ws\/([^/?]+)/;
/** RFC 6455, section 7.4.1. */
const closeCodes = { normal: 1000, policyViolation: 1008 };
/** Clients have nothing to send on a stream. */
const incomingBytesMax = 1_024;
/** A real router sends pings at this interval, even if its query engine is down. */
const pingIntervalMs = 30_000;

/** Serves the streams of executions. It uses `ws` directly, because the path of a Nest gateway cannot contain an ID. */
@Injectable()
export class ExecutionsGateway implements OnModuleInit, OnModuleDestroy {
  readonly #sockets = new WebSocketServer({ noServer: true, maxPayload: incomingBytesMax });

  constructor(
    private readonly executions: ExecutionsService,
    private readonly host: HttpAdapterHost,
  ) {}

  onModuleInit(): void {
    const server = this.host.httpAdapter.getHttpServer() as Server;
    server.on('upgrade', (request, connection, head) => {
      const id = streamPath.exec(request.url ?? '')?.[1] ?? '';
      this.#sockets.handleUpgrade(request, connection, head, (socket) => void this.#sendStream(id, socket));
    });
  }

  onModuleDestroy(): void {
    for (const socket of this.#sockets.clients) socket.terminate();
  }

  async #sendStream(id: string, socket: WebSocket): Promise<void> {
    const closed = new AbortController();
    socket.on('close', () => closed.abort());
    const pinging = setInterval(() => socket.ping(), pingIntervalMs);
    socket.on('close', () => clearInterval(pinging));
    socket.on('error', () => socket.terminate());
    const send = promisify<string>(socket.send.bind(socket));
    try {
      // Each message is written before the next one is computed, so a slow reader does not fill the memory.
      for await (const message of this.executions.get(id).readMessages(closed.signal))
        await send(JSON.stringify(message));
      socket.close(closeCodes.normal, 'stream complete');
    } catch (error) {
      if (error instanceof NotFoundException) socket.close(closeCodes.policyViolation, error.message);
      else socket.terminate();
    }
  }
}
