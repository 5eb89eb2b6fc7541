import { ClusterService, serveUpgrades } from '@das/app-job-splitter/extension';
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { streamPath } from '@das/contracts';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, NODE_ID } from '@das/platform';
import { acceptUpgrade, dialUpgrade } from '@das/platform/basics';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { ConnectionPair, joinSockets } from './connection-pair.js';

/** Anyone can ask for an upgrade, so only this number of them wait for another API node. */
const forwardingMax = 64;
/** Marks a target that an API node has passed on. A load balancer could otherwise send it in a circle. */
const forwardedMark = '?forwarded';

/** Admits the connections of streams by their tickets. A tunnel or a load balancer leads to any API node, so each passes them on to their rendezvous. */
@Injectable()
export class StreamGateService implements OnModuleInit, OnModuleDestroy {
  readonly #junctions = new Map<string, ConnectionPair>();
  readonly #forwarded = new Set<Socket>();
  #forwarding = 0;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly cluster: ClusterService,
    private readonly adapter: HttpAdapterHost,
  ) {}

  onModuleInit(): void {
    const server = this.adapter.httpAdapter.getHttpServer() as Server;
    serveUpgrades(server, streamPath, (target, socket) => void this.#accept(target, socket));
  }

  onModuleDestroy(): void {
    for (const socket of this.#forwarded) socket.destroy();
  }

  /** Returns a new junction, and the target that each of its ends must dial. */
  createJunction(onClosed: () => void): { readonly junction: ConnectionPair; readonly targets: readonly string[] } {
    const junction = new ConnectionPair(this.clock, () => {
      for (const ticket of junction.tickets) this.#junctions.delete(ticket);
      onClosed();
    });
    for (const ticket of junction.tickets) this.#junctions.set(ticket, junction);
    return { junction, targets: junction.tickets.map((ticket) => `${streamPath}${this.node}/${ticket}`) };
  }

  async #accept(target: string, socket: Socket): Promise<void> {
    const [, rendezvous, ticket = '', mark] =
      /^([\w.-]+)\/([\da-f]{32})(\?.*)?$/.exec(target.slice(streamPath.length)) ?? [];
    if (this.#junctions.get(ticket)?.admit(ticket, socket) === true) return;
    const mayForward = rendezvous !== undefined && rendezvous !== this.node && mark === undefined;
    if (mayForward && (await this.#forward(rendezvous, target, socket))) return;
    const text = 'The ticket of this stream is unknown, used or expired.\n';
    socket.write(`HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: ${text.length}\r\n\r\n${text}`);
    socket.destroySoon();
  }

  /** Returns whether the rendezvous has admitted the connection. */
  async #forward(rendezvous: string, target: string, socket: Socket): Promise<boolean> {
    if (this.#forwarding >= forwardingMax) return false;
    this.#forwarding += 1;
    const onward = await this.#dialRendezvous(rendezvous, target).catch(() => undefined);
    this.#forwarding -= 1;
    if (onward === undefined) return false;
    this.#forwarded.add(onward.once('close', () => this.#forwarded.delete(onward)));
    acceptUpgrade(socket);
    joinSockets(socket, onward);
    return true;
  }

  async #dialRendezvous(rendezvous: string, target: string): Promise<Socket | undefined> {
    const url = (await this.cluster.readNodes()).nodes.find(({ name }) => name === rendezvous)?.restUrl;
    return url === undefined ? undefined : dialUpgrade(`${url}${target}${forwardedMark}`);
  }
}
