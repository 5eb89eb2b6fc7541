import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { type ExecutorHeartbeat, completeHeartbeat, executorHeartbeat, limits } from '@das/contracts';
import { type Cancel, type Clock, type NodeId, deleteOldest } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';

export interface KnownHeartbeat {
  readonly heartbeat: ExecutorHeartbeat;
  readonly ageMs: number;
}

/** Keeps the latest heartbeat of each executor. */
@Injectable()
export class Heartbeats implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly #latest = new Map<NodeId, { readonly heartbeat: ExecutorHeartbeat; readonly at: number }>();
  #cancel: Cancel = () => undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    this.#cancel = await this.bus.subscribe(executorHeartbeat, (received) => {
      const [previous, at] = [this.#latest.get(received.node), this.clock.monotonic()];
      const heartbeat = completeHeartbeat(received, previous?.heartbeat, at - (previous?.at ?? at));
      this.#latest.delete(heartbeat.node);
      this.#latest.set(heartbeat.node, { heartbeat, at });
      deleteOldest(this.#latest, limits.nodesMax);
    });
  }

  onApplicationShutdown(): void {
    this.#cancel();
  }

  /** Returns the heartbeats. The list includes lost nodes. */
  list(): KnownHeartbeat[] {
    const now = this.clock.monotonic();
    return [...this.#latest.values()].map(({ heartbeat, at }) => ({ heartbeat, ageMs: now - at }));
  }
}
