import { Fault, defineHealth, instanceReportEveryMs, registerNode, reportNode, softwareVersion } from '@das/contracts';
import { type Cancel, getErrorMessage, succeeds } from '@das/kernel';
import { toKeyPair } from '@das/messaging/nats/key-pair';
import type { NodeAttributes } from './attributes.js';
import type { ServiceContext } from './service.js';

/** The requests are repeated anyway, and the last ones must not delay the stop of the service for long. */
const requestOptions = { timeoutMs: 2_000, tryMs: 1_000 };

/**
 * Reports a service to the list of nodes while its node has no membership service, as in a container with only a results-store. Gossip
 * does not know such a node. Without these reports, it would be shown as dead, and an executor would get no work (ADR 21).
 */
export class InstanceReporter {
  #isNeeded: boolean;
  #running: Promise<void> | undefined;
  #cancel: Cancel | undefined;
  #loggedRefusal: string | undefined;

  constructor(
    private readonly context: Pick<ServiceContext, 'node' | 'service' | 'clock' | 'bus' | 'log' | 'credential'>,
    private readonly getAttributes: () => NodeAttributes,
  ) {
    // A cluster without an authority has no list, and a worker always has a membership service.
    this.#isNeeded = context.bus.role !== undefined && context.bus.role !== 'worker';
  }

  /** Does not wait for the first report, because a service must also start while the database is unavailable. */
  start(): void {
    if (!this.#isNeeded) return;
    const report = (): void => {
      this.#running ??= this.#report(false).finally(() => (this.#running = undefined));
    };
    this.#cancel = this.context.clock.callEvery(instanceReportEveryMs, report);
    report();
  }

  /** Reports that the service leaves. Never throws: if no store replies, the service is later listed as dead. */
  async stop(): Promise<void> {
    this.#cancel?.();
    await this.#running;
    if (this.#isNeeded) await this.#report(true);
  }

  async #report(hasLeft: boolean): Promise<void> {
    const { bus, node } = this.context;
    if (await succeeds(bus.request(defineHealth('membership'), {}, { ...requestOptions, node, once: true }))) {
      this.#isNeeded = false;
      return this.#cancel?.();
    }
    try {
      if ((await this.#send(hasLeft)) || hasLeft) return;
      await this.#register();
      await this.#send(hasLeft);
    } catch (error) {
      if (!(error instanceof Fault && error.retryable)) this.#logRefusal(getErrorMessage(error));
    }
  }

  /** Returns whether the node is in the list. */
  async #send(hasLeft: boolean): Promise<boolean> {
    const { bus, node, service } = this.context;
    const { id, ...facts } = this.getAttributes();
    const report = { ...facts, version: softwareVersion, hasLeft };
    return (await bus.request(reportNode, { node, id, service, report }, requestOptions)).body.isListed;
  }

  async #register(): Promise<void> {
    const { bus, node, credential } = this.context;
    const { role, natsSeed } = credential.current!;
    if (role !== 'authority') throw new Error('join again with a new invitation');
    await bus.request(registerNode, { name: node, role, natsKey: toKeyPair(natsSeed).getPublicKey() }, requestOptions);
  }

  #logRefusal(detail: string): void {
    if (detail === this.#loggedRefusal) return;
    this.#loggedRefusal = detail;
    this.context.log.error({}, `the cluster does not list this node, so it gets no work: ${detail}`);
  }
}
