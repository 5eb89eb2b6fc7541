import { isDeepStrictEqual } from 'node:util';
import { Fault, type NodeReport, registerNode, reportEveryMs, reportNode, softwareVersion } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, CredentialFile, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';

/** Pause between two tries of a control node while no store is available (ms). Workers are many, so they wait longer. */
const againMs = 250;
const workerAgainMs = 10_000;
/** Time for which a node that stops waits for the store (ms). */
const leaveMs = 1_000;

type Facts = NodeReport & { readonly id?: string | undefined };

/**
 * Keeps the row of this node up to date in the list of a secured cluster. A node that has issued its own credential also creates its row.
 * A results-store registers its node too, but not every node has one.
 */
@Injectable()
export class RegistrationService implements OnModuleInit, OnModuleDestroy {
  #facts: Facts = { version: softwareVersion };
  #cancel: Cancel | undefined;
  #isSending = false;
  #isRegistered = false;

  constructor(
    @Inject(BUS) private readonly bus: Pick<ServiceBus, 'node' | 'request'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Pick<Logger, 'error'>,
    @Inject(CredentialFile) private readonly file: Pick<CredentialFile, 'current'>,
  ) {}

  /** Does not wait, because membership must also start while the database is unavailable. */
  onModuleInit(): void {
    void this.#keepReporting();
  }

  /** Adds facts about this node, and reports them if they are new. */
  describe(added: Partial<Facts>): void {
    const facts = { ...this.#facts, ...added };
    if (facts.hasLeft || isDeepStrictEqual(facts, this.#facts)) return;
    this.#facts = facts;
    void this.#keepReporting();
  }

  /** If the last report is lost, the node is later listed as dead. */
  async onModuleDestroy(): Promise<void> {
    this.#facts = { ...this.#facts, hasLeft: true };
    this.#cancel?.();
    if (this.#isRegistered) await this.#report({ once: true, tryMs: leaveMs }).catch(() => undefined);
  }

  async #keepReporting(): Promise<void> {
    if (this.#isSending || this.file.current === undefined) return;
    this.#cancel?.();
    this.#isSending = true;
    const sent = this.#facts;
    const pauseMs = await this.#registerAndReport();
    this.#isSending = false;
    if (this.#facts.hasLeft) return;
    this.#cancel = this.clock.callAfter(sent === this.#facts ? pauseMs : 0, () => void this.#keepReporting());
  }

  /** Returns the time until the next report (ms). */
  async #registerAndReport(): Promise<number> {
    const { role, natsSeed } = this.file.current!;
    try {
      if (role === 'authority' && !this.#isRegistered) {
        const { toNatsKey } = await import('@das/authority');
        await this.bus.request(registerNode, { name: this.bus.node, role, natsKey: toNatsKey(natsSeed) });
      }
      this.#isRegistered = await this.#report();
      if (this.#isRegistered) return reportEveryMs;
      if (role === 'authority') return againMs;
      this.#logRefusal('join again with a new invitation');
    } catch (error) {
      if (error instanceof Fault && error.retryable) return role === 'worker' ? workerAgainMs : againMs;
      this.#logRefusal(getErrorMessage(error));
    }
    return reportEveryMs;
  }

  /** Returns whether the node is in the list. */
  async #report(options?: Parameters<ServiceBus['request']>[2]): Promise<boolean> {
    const { id, ...report } = this.#facts;
    return (await this.bus.request(reportNode, { node: this.bus.node, id, report }, options)).body.isListed;
  }

  #logRefusal(detail: string): void {
    if (!this.#facts.hasLeft) this.log.error({}, `the cluster does not list this node, so it gets no work: ${detail}`);
  }
}
