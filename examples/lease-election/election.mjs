// Replaces the election service. Every node asks the results-store for the next term, and the store grants it if the current term has
// expired. docs/reference/messages.md describes the messages.
import 'reflect-metadata';
import { claimTerm, coordinator, currentTerm, getLeader, limits, renewTerm, splitterHeartbeat } from '@das/contracts';
import { runMain } from '@das/platform';

/** A leader stops acting this long before its term can expire (ms), because its announcement needs time to arrive. */
const safetyMarginMs = 500;

class LeaseElection {
  /** The term that this node holds, and the run of the job-splitter for which it was claimed. */
  #held;
  /** The newest announcement of any leader, and the time at which it expires. */
  #known = { term: 0, expiresAt: 0 };
  #isAsking = false;

  constructor(context) {
    this.context = context;
  }

  async onApplicationBootstrap() {
    const { bus } = this.context;
    await bus.handle(getLeader, async () => this.#findLeader());
    await bus.subscribe(coordinator, (body) => this.#onCoordinator(body));
    // The heartbeats are the only timer. If the job-splitter fails, the term therefore expires, and another node takes over.
    await bus.subscribe(splitterHeartbeat, ({ epoch }) => void this.#onHeartbeat(epoch));
  }

  #findLeader() {
    const { leader, term, expiresAt } = this.#known;
    if (this.context.clock.monotonic() < expiresAt) return { leader, term };
    return { term, noLeaderReason: 'no node has announced a valid term' };
  }

  #onCoordinator({ leader, term, trustMs }) {
    if (term >= this.#known.term) this.#known = { leader, term, expiresAt: this.context.clock.monotonic() + trustMs };
  }

  async #onHeartbeat(epoch) {
    if (this.#isAsking) return;
    this.#isAsking = true;
    try {
      await this.#campaign(epoch);
    } catch (error) {
      this.context.log.warn({ err: error }, 'the results-store did not reply; the next heartbeat repeats the request');
    } finally {
      this.#isAsking = false;
    }
  }

  async #campaign(epoch) {
    const { bus, clock, node } = this.context;
    // The store begins the lease at some time during the request, so only the time before the request is safe.
    const askedAt = clock.monotonic();
    // A job-splitter that has restarted needs a new term, because writes of its earlier run may still arrive.
    this.#held = this.#held?.epoch === epoch ? await this.#renew() : await this.#claim(epoch);
    const trustMs = askedAt + limits.termLeaseMs - safetyMarginMs - clock.monotonic();
    if (this.#held !== undefined && trustMs > 0) bus.publish(coordinator, { leader: node, ...this.#held, trustMs });
  }

  async #claim(epoch) {
    const { bus, node } = this.context;
    const current = await bus.request(currentTerm, {});
    const { body } = await bus.request(claimTerm, { node, above: current.body.term, ifExpired: true });
    return body.granted ? { term: body.term, epoch } : undefined;
  }

  async #renew() {
    const { bus, node } = this.context;
    const { body } = await bus.request(renewTerm, { node, term: this.#held.term });
    return body.held ? this.#held : undefined;
  }
}

class LeaseElectionModule {}

await runMain({
  name: 'election',
  getModule: (context) => ({
    module: LeaseElectionModule,
    providers: [{ provide: LeaseElection, useFactory: () => new LeaseElection(context) }],
  }),
});
