import { limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { ElectionEvent } from '@das/election';
import type { InvariantChecker } from './invariant-checker.js';
import type { Links } from './links.js';
import type { VirtualTime } from '@das/memberlist/testing';

/** Timeout of one try of a request to the store (ms). */
const tryMs = 400;
/** Number of tries. `ServiceBus.request` makes the same number within its timeout. */
const triesMax = 3;
/** Delay before a node requests the current term again (ms). The election service uses the same delay. */
const readAgainMs = 2_000;

/** The process that sent a request. A reply is dropped if the node has restarted since. */
export interface Asker {
  readonly name: NodeId;
  readonly life: number;
  /** Returns the time of the sender's own clock. */
  readonly readClock: () => number;
}

/** The part of the store that grants terms. Its links lose requests and replies, and it can be unavailable. */
export class SimStore {
  term = 0;
  holder: NodeId | undefined;
  away = false;
  #renewedAt = -Infinity;

  constructor(
    private readonly time: VirtualTime,
    private readonly links: Links,
    private readonly checker: InvariantChecker,
    private readonly fenced: boolean,
    private readonly answer: (to: Asker, event: ElectionEvent) => void,
  ) {}

  /** Reads the current term, and repeats the request until a reply arrives. */
  read(asker: Asker): void {
    this.#ask(asker, undefined, () => ({ kind: 'termSeen', term: this.term, leader: this.holder }));
  }

  /** Handles the claim of a term. The reply arrives after a delay, and may be lost although the claim was granted. */
  claim(asker: Asker, { above, ifExpired }: { above: number; ifExpired?: boolean }): void {
    const startedAt = asker.readClock();
    this.#ask(asker, { kind: 'claimFailed', above }, () => {
      const hasExpired = this.time.now - this.#renewedAt >= limits.termLeaseMs;
      const granted = this.term === above && (ifExpired !== true || hasExpired);
      if (granted) {
        this.term += 1;
        this.#renewedAt = this.time.now;
        this.holder = asker.name;
        this.checker.checkGrant(this.term, asker.name);
      }
      const { term, holder: leader } = this;
      if (granted) this.checker.recordConfirmation(asker.name, term, startedAt);
      return { kind: 'termClaimed', above, granted, term, leader };
    });
  }

  renew(asker: Asker, asked: number): void {
    const startedAt = asker.readClock();
    this.#ask(asker, { kind: 'renewFailed', asked }, () => {
      const { term, holder: leader } = this;
      const held = term === asked && leader === asker.name;
      if (held) this.#renewedAt = this.time.now;
      if (held) this.checker.recordConfirmation(asker.name, term, startedAt);
      return { kind: 'renewed', asked, held, term, leader };
    });
  }

  /** Handles the write of a leader, which may arrive late. The store checks the term of the write in the same transaction. */
  act(node: NodeId, term: number): void {
    if (this.fenced && (term !== this.term || node !== this.holder)) return;
    this.checker.checkAcceptedWrite(node, term);
  }

  /**
   * Sends a request. If no reply arrives, repeats the request a few times like `ServiceBus.request`, and then reports a failure. If only
   * the reply was lost, the store has executed the request anyway.
   */
  #ask(asker: Asker, failed: ElectionEvent | undefined, act: () => ElectionEvent, triesLeft = triesMax): void {
    const retry = (): void => {
      if (triesLeft > 1) this.#ask(asker, failed, act, triesLeft - 1);
      else if (failed !== undefined) this.answer(asker, failed);
      else this.time.callAfter(readAgainMs, () => this.#ask(asker, failed, act));
    };
    this.time.callAfter(this.links.chooseDelay(), () => {
      const unreachable = this.away || this.links.isCut(asker.name, 'store');
      const answer = unreachable ? undefined : act();
      if (answer === undefined || this.links.isMessageLost()) this.time.callAfter(tryMs, retry);
      else this.time.callAfter(this.links.chooseDelay(), () => this.answer(asker, answer));
    });
  }
}
