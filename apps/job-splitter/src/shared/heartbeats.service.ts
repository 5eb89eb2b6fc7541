import { Inject, Injectable } from '@nestjs/common';
import { type ReplyOf, type RequestOf, listRunningAttempts } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';
import { BUS } from '@das/platform';

const timeoutMs = 1_500;

type Filter = RequestOf<typeof listRunningAttempts>;
export type RunningAttempts = ReplyOf<typeof listRunningAttempts>;
/** The running attempts in the latest heartbeat of a node. */
export type KnownHeartbeat = RunningAttempts['nodes'][number];

/** Asks the telemetry services about the latest heartbeats, because this node does not receive them. */
@Injectable()
export class HeartbeatsService {
  constructor(@Inject(BUS) private readonly bus: ServiceBus) {}

  /** @throws Fault if no telemetry service replies. */
  async read(filter: Filter): Promise<RunningAttempts> {
    return (await this.bus.request(listRunningAttempts, filter, { timeoutMs, once: true })).body;
  }

  /** Returns no attempts if no telemetry service replies. Use it for views that are useful without them. */
  readOrOmit(filter: Filter): Promise<RunningAttempts> {
    return this.read(filter).catch(() => ({ nodes: [], omitted: 0 }));
  }
}
