import { readFile } from 'node:fs/promises';
import {
  type BodyOf,
  type Labels,
  type NodeRole,
  type nodeAttributes,
  memberSchema,
  softwareVersion,
} from '@das/contracts';
import { type Cancel, succeeds } from '@das/kernel';
import { type ServiceContext, attributesEveryMs } from '@das/platform';
import { membershipLimits } from '../limits.js';
import { type MemberFacts, encodeMeta } from '../core/meta.js';
import { LocalServices } from '../core/local-services.js';
import type { GossipNotesService } from '../gossip-notes.service.js';

const readEveryMs = 1_000;

/**
 * The attributes that this node publishes in its gossip metadata. The other services of the node report their attributes to the membership
 * service, which publishes changes at most once a second.
 */
export class PublishedAttributes {
  readonly startedAt: number;
  readonly #services: LocalServices;
  readonly #cancels: Cancel[] = [];
  #restUrl: string | undefined;
  #slots: number | undefined;
  #route: readonly string[] | undefined;
  #published = '';
  #publishedAt = Number.NEGATIVE_INFINITY;
  #cancelUpdate: Cancel | undefined;

  constructor(
    private readonly context: Pick<ServiceContext, 'bus' | 'clock'>,
    private readonly labels: Labels,
    private readonly notes: GossipNotesService,
    private readonly role?: NodeRole,
  ) {
    this.startedAt = context.clock.now();
    this.#services = new LocalServices(context.bus.service, membershipLimits.serviceSilentMs);
  }

  /**
   * Starts to publish changes of the attributes. Calls `spread` after each change. `spread` must cause the gossip library to read the new
   * attributes with {@link encode}.
   */
  start(spread: () => void): void {
    const { bus, clock } = this.context;
    this.#spread = spread;
    this.#cancels.push(bus.onConnection((up) => this.#services.setConnected(up, clock.monotonic())));
    // A service that has stopped sends no message about this. So check regularly which services have become silent.
    this.#cancels.push(clock.callEvery(attributesEveryMs, () => this.#scheduleUpdate()));
  }

  /** Publishes the route that the relay of this machine writes into a file, until {@link stop}. Skips a missing or damaged file. */
  followRoute(file: string): void {
    const read = async (): Promise<void> => {
      this.#route = memberSchema.shape.route.parse(JSON.parse(await readFile(file, 'utf8')));
      this.#scheduleUpdate();
    };
    void succeeds(read());
    this.#cancels.push(this.context.clock.callEvery(readEveryMs, () => void succeeds(read())));
  }

  stop(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#cancelUpdate?.();
    this.#cancelUpdate = undefined;
    this.#spread = undefined;
  }

  /** Applies the attributes that a service of this node has reported. */
  applyAttributes({ service, restUrl, slots }: BodyOf<typeof nodeAttributes>): void {
    if (service !== undefined) this.#services.markSeen(service, this.context.clock.monotonic());
    this.#restUrl = restUrl ?? this.#restUrl;
    this.#slots = slots ?? this.#slots;
    this.#scheduleUpdate();
  }

  /** Returns the encoded attributes for gossip, at most `limit` bytes. */
  encode(limit: number): Uint8Array {
    const { bytes, dropped } = encodeMeta(this.#collectFacts(), limit);
    if (dropped.length > 0)
      this.notes.note(
        'metaTooLarge',
        `the attributes of this node are too long for gossip; omitted: ${dropped.join(', ')}`,
      );
    this.#published = this.#serializeFacts();
    this.#publishedAt = this.context.clock.monotonic();
    return bytes;
  }

  #spread: (() => void) | undefined;

  #collectFacts(): MemberFacts {
    const services = this.#services.listNames(this.context.clock.monotonic());
    return {
      version: softwareVersion,
      startedAt: this.startedAt,
      role: this.role,
      restUrl: this.#restUrl,
      slots: this.#slots,
      services,
      labels: this.labels,
      route: this.#route,
    };
  }
  #serializeFacts(): string {
    return JSON.stringify(this.#collectFacts());
  }

  #scheduleUpdate(): void {
    const { clock } = this.context;
    if (this.#spread === undefined || this.#cancelUpdate !== undefined || this.#serializeFacts() === this.#published)
      return;
    const waitMs = Math.max(
      membershipLimits.gatherMs,
      this.#publishedAt + membershipLimits.updateEveryMs - clock.monotonic(),
    );
    this.#cancelUpdate = clock.callAfter(waitMs, () => {
      this.#cancelUpdate = undefined;
      this.#spread?.();
    });
  }
}
