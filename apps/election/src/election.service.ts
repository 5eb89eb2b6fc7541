import {
  Fault,
  listMembers,
  parsePolicy,
  readPolicies,
  readRunningPolicies,
  type Member,
  type PolicyTexts,
  type ReplyOf,
  type getLeader,
} from '@das/contracts';
import {
  type ElectionEvent,
  type ElectionMessage,
  type ElectionStrategy,
  type ElectorState,
  type VoteStore,
  strategies,
  membersPollMs,
  readMembersAgainMs,
} from '@das/election';
import { createRng, getErrorMessage, type Cancel, type Clock, type NodeId, type Rng, startLimitMs } from '@das/kernel';
import { requestPages, type ServiceBus } from '@das/messaging';
import {
  BUS,
  CLOCK,
  CommonSettings,
  LOGGER,
  NEW_ID,
  NODE_ID,
  StartError,
  type CommonConfig,
  type Logger,
} from '@das/platform';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Env, createStartWait, waitsWithoutLimit } from '@das/platform/basics';
import { ElectionSettings, createStrategyConfig } from './config.js';
import { StrategyEffects } from './strategy-effects.js';

/** Injects the result of {@link readStartPolicies}. */
export const START_POLICIES = Symbol('StartPolicies');

/** Time for another election service to reply (ms). NATS reports a missing service at once. */
const peerReplyMs = 1_000;
/** Pause before the next request while the database is unavailable (ms). */
const againMs = 500;

/**
 * Returns the policies with which the cluster has started. The stored ones count only if no other election service runs. Otherwise the
 * restart of one node would mix two strategies.
 * @throws StartError if neither replies.
 */
export async function readStartPolicies(bus: ServiceBus, clock: Clock, env: Env, log: Logger): Promise<PolicyTexts> {
  // The results-store may start at the same time as this service.
  const timeoutMs = waitsWithoutLimit(env) ? 0 : startLimitMs;
  const wait = createStartWait(clock, { timeoutMs, pauseMs: againMs }, (text) => log.info({}, text));
  for (;;) {
    try {
      const running = bus.request(readRunningPolicies, {}, { tryMs: peerReplyMs, once: true });
      return (await running.catch(() => bus.request(readPolicies, {}))).body.texts;
    } catch (cause) {
      if (!(cause instanceof Fault && cause.retryable) || !(await wait('no results-store replies yet')))
        throw new StartError(`the election strategy cannot be read: ${getErrorMessage(cause)}`, {
          cause,
          hint: 'start the database and a node with a results-store first',
        });
    }
  }
}

/** Returns the storage of this node's vote. Tests pass their own function. */
export type OpenVotes = (common: CommonConfig) => VoteStore;
export const OPEN_VOTES = Symbol('OpenVotes');

/**
 * Runs the election strategy that the policies select. The strategy decides what to do. This class reports events to it, such as changes
 * of the members and of the bus connection, and {@link StrategyEffects} performs its decisions.
 */
@Injectable()
export class ElectionService implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #strategy: ElectionStrategy;
  readonly #rng: Rng;
  #state: ElectorState;
  readonly #effects: StrategyEffects;
  readonly #cancels: Cancel[] = [];
  #cancelPoll: Cancel = () => undefined;

  /** @throws ConfigError if settings contradict each other. */
  constructor(
    @Inject(NODE_ID) node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) log: Logger,
    @Inject(NEW_ID) createId: () => string,
    common: CommonSettings,
    settings: ElectionSettings,
    @Inject(START_POLICIES) readonly policies: PolicyTexts,
    @Inject(OPEN_VOTES) openVotes: OpenVotes,
  ) {
    const { config, warnings } = createStrategyConfig(settings, policies, node, createId());
    for (const warning of warnings) log.warn({}, warning);
    this.#rng = createRng(Buffer.from(createId(), 'base64url').readUInt32LE(0));
    this.#strategy = strategies[parsePolicy(policies, 'election')];
    this.#state = this.#strategy.createState(config);
    const voters = this.#strategy.name === 'raft' ? config.voters : undefined;
    this.#effects = new StrategyEffects({ node, clock, bus, log }, voters, openVotes(common), (event) =>
      this.handle(event),
    );
  }

  /**
   * Starts as a follower. If no leader sends messages, an election starts.
   * Also reads the current term from the store, because the store rejects a claim that does not name this term.
   */
  onApplicationBootstrap(): void {
    this.#cancels.push(this.bus.onConnection((up) => this.#onConnection(up)));
    this.#cancels.push(this.#watchLoop(), () => this.#cancelPoll());
    this.handle({ kind: 'started' });
    this.#effects.readTerm();
    void this.readMembers();
  }

  /**
   * Resigns if this node leads, and ignores all later events. Runs before the bus closes, so that the other nodes receive the resignation and
   * do not have to wait for a timeout.
   */
  onModuleDestroy(): void {
    this.handle({ kind: 'stop' });
    for (const cancel of this.#cancels.splice(0)) cancel();
    this.#effects.stop();
  }

  handle(event: ElectionEvent): void {
    const { state, effects } = this.#strategy.step(this.#state, event, this.clock.monotonic(), this.#rng);
    this.#state = state;
    for (const effect of effects) this.#effects.perform(effect);
  }

  handleMessage(message: ElectionMessage): void {
    this.handle({ kind: 'message', message });
  }

  /**
   * Passes a report of the membership service to the strategy: a node is alive, has failed or has left. The report may be wrong. Ignores
   * foreign members and workers, because they can neither vote nor lead.
   */
  handleMember({ node, state, version, role }: Member): void {
    const kind = state === 'dead' ? 'memberDead' : state === 'left' ? 'memberLeft' : 'memberAlive';
    if (version !== undefined && role !== 'worker') this.handle({ kind, node });
    // A control node can join again as a worker.
    else if (this.#state.live.has(node)) this.handle({ kind: 'memberLeft', node });
  }

  /**
   * Reads the members from the membership service, and plans the next poll. The list is long in a large cluster, so polls are rare.
   * Before the first reply, this node knows no other members. It can still claim a term, because the store decides which node leads.
   */
  async readMembers(): Promise<void> {
    const pages = await requestPages(this.bus, listMembers, { timeoutMs: 2_000 }).catch(() => undefined);
    if (this.#state.phase === 'stopped') return;
    for (const member of pages?.flatMap(({ members }) => members) ?? []) this.handleMember(member);
    this.#cancelPoll();
    this.#cancelPoll = this.clock.callAfter(pages ? membersPollMs : readMembersAgainMs, () => void this.readMembers());
  }

  findLeader(): ReplyOf<typeof getLeader> {
    return this.#strategy.findLeader(this.#state, this.clock.monotonic());
  }

  #onConnection(up: boolean): void {
    this.handle({ kind: up ? 'connected' : 'disconnected' });
    if (up) void this.readMembers();
  }

  /** Measures the delay of the event loop once per heartbeat. The strategy avoids a new leader with a slow event loop. */
  #watchLoop(): Cancel {
    const { clock } = this;
    const every = this.#state.config.timings.heartbeatMs;
    let last = clock.monotonic();
    return clock.callEvery(every, () => {
      const now = clock.monotonic();
      const lagMs = now - last - every;
      last = now;
      this.handle({ kind: 'loopLag', lagMs });
    });
  }
}
