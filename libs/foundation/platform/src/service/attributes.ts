import { nodeAttributes, type BodyOf } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { type ServiceBus, listen } from '@das/messaging';

/** Interval at which a service publishes its attributes (ms). A service that misses three intervals counts as stopped. */
export const attributesEveryMs = 10_000;

/** Attributes that a node publishes, so that other nodes can read them. */
export type NodeAttributes = Omit<BodyOf<typeof nodeAttributes>, 'service'>;

/**
 * Publishes the attributes that this service knows about its node, after each change and every 10 s. The messages also show that the
 * service is running.
 */
export class AttributesPublisher {
  #facts: NodeAttributes = {};
  #stop: Cancel | undefined;

  constructor(
    private readonly bus: ServiceBus,
    private readonly clock: Clock,
  ) {}

  get facts(): NodeAttributes {
    return this.#facts;
  }

  describe(facts: NodeAttributes): void {
    this.#facts = { ...this.#facts, ...facts };
    if (this.#stop !== undefined) this.#publish();
  }

  /** Starts to publish the attributes. Call the returned function to stop. */
  start(): Cancel {
    this.#publish();
    this.#stop = this.clock.callEvery(attributesEveryMs, () => this.#publish());
    return this.#stop;
  }

  /** Publishes again when the membership service of this node starts, because it has missed the earlier messages. */
  repeatForMembership(): Cancel {
    if (this.bus.service === 'membership') return () => undefined;
    const cancel = listen(this.bus, nodeAttributes, ({ service }) => {
      if (service !== 'membership') return;
      cancel();
      if (this.#stop !== undefined) this.#publish();
    });
    return cancel;
  }

  #publish(): void {
    this.bus.publish(nodeAttributes, { service: this.bus.service, ...this.#facts });
  }
}
