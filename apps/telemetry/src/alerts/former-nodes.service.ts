import { type NodeRow, listNodeRows } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { type ServiceBus, requestPages } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { TelemetryView } from '../core/view.js';

/** Shorter than the time after which the alert about an unavailable node begins (ms). */
const checkMs = 3_000;

const hasLeft = ({ report, instances }: NodeRow): boolean =>
  instances ? instances.every(({ state }) => state === 'left') : report?.hasLeft === true;

/** Clears the alert about a silent node that was removed, or that has reported its stop to the store. No message announces either. */
@Injectable()
export class FormerNodesService implements OnApplicationBootstrap, OnApplicationShutdown {
  #cancel: Cancel | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly view: TelemetryView,
  ) {}

  onApplicationBootstrap(): void {
    // A cluster without an authority has no list of nodes, and a worker may not read it.
    if (this.bus.role === undefined || this.bus.role === 'worker') return;
    this.#cancel = this.clock.callEvery(checkMs, () => void this.#check());
  }

  onApplicationShutdown(): void {
    this.#cancel?.();
  }

  async #check(): Promise<void> {
    const { activity } = this.view;
    if (activity.listUnavailable().length === 0) return;
    // If no store replies, the alerts stay until a later check.
    const pages = await requestPages(this.bus, listNodeRows, { timeoutMs: checkMs }).catch(() => undefined);
    if (pages === undefined) return;
    const rows = new Map(pages.flatMap(({ nodes }) => nodes).map((row) => [row.name, row]));
    for (const { node } of activity.listUnavailable()) {
      const row = rows.get(node);
      if (row === undefined) activity.forget(node);
      else if (hasLeft(row)) activity.recordLeft(node, this.clock.now());
    }
  }
}
