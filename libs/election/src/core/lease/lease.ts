import type { NodeId } from '@das/kernel';
import { isEligible, isDeferring } from '../elector/eligibility.js';
import { createStrategy } from '../elector/elector.js';
import { claim } from '../elector/term.js';
import type { StepContext, StrategyHooks, StrategyEvent } from '../elector/step-context.js';
import { findHighestRanked } from '../rank.js';
import type { TimerKind } from '../state.js';
import { onHolderReply, renewRecord } from './renewal.js';
import { sendKvRequest, canTakeOver, recordSighting } from './record.js';
import { onTakeoverReply, takeOverRecord } from './takeover.js';
import type { KvRequest, KvResult, LeaseMessage, LeaseState, Takeover } from './types.js';

type LeaseContext = StepContext<LeaseState>;

/**
 * Reads the leader's record, unless this node holds it or is taking it over. Called for every poll and for every notification of a change.
 * The polls are necessary because the bucket sends no notification when a holder stops renewing its record.
 */
function readRecord(context: LeaseContext): void {
  if (context.state.holding === undefined && context.state.taking === undefined)
    sendKvRequest(context, { op: 'readRecord' });
  context.setTimer('poll', choosePollMs(context));
}

/** Returns the time until the next poll: `pollMs`, or less if this node may take over the record earlier. */
function choosePollMs(context: LeaseContext): number {
  const { pollMs, takeoverMs } = context.t.lease;
  const { seen } = context.state;
  const usual = pollMs + context.random(pollMs / 8);
  const due = (seen?.since ?? context.now) + takeoverMs - context.now;
  return due > 0 && due < usual ? Math.ceil(due) + context.random(pollMs / 8) : usual;
}

function onReplied(context: LeaseContext, event: StrategyEvent): void {
  if (event.kind === 'kvChanged') return readRecord(context);
  if (event.kind !== 'kvReplied' || event.id !== context.state.asked?.id) return;
  const { ask: asked, at } = context.state.asked;
  context.change({ asked: undefined });
  const { holding, taking } = context.state;
  if (holding !== undefined) return onHolderReply(context, holding, asked, event.result, at);
  if (taking !== undefined && isExpectedReply(asked, taking)) return onTakeoverReply(context, taking, event.result);
  if (event.result.kind === 'record') onRecordRead(context, event.result);
}

/** Returns whether a reply belongs to the current stage of this node's takeover. A late reply may belong to an abandoned takeover. */
function isExpectedReply(asked: KvRequest, { stage, unsure }: Takeover): boolean {
  if (unsure) return asked.op === 'readRecord';
  return asked.op === (stage === 'claim' || stage === 'stamp' ? 'writeRecord' : stage);
}

function onRecordRead(context: LeaseContext, { entry }: Extract<KvResult, { kind: 'record' }>): void {
  recordSighting(context, entry);
  const free = context.state.phase === 'following' && !isWaitingForOthers(context);
  if (free && isEligible(context.state, context.now) && canTakeOver(context)) takeOverRecord(context);
}

/**
 * Returns whether this node must wait for two more polls before it takes over the record. This is the case if it is unhealthy or has often
 * lost the leadership. Meanwhile, other nodes can take over the record.
 */
function isWaitingForOthers(context: LeaseContext): boolean {
  const { seen } = context.state;
  const { takeoverMs, pollMs } = context.t.lease;
  return (
    isDeferring(context.state, context.now) && seen !== undefined && context.now - seen.since < takeoverMs + 2 * pollMs
  );
}

/**
 * Handles the message of a leader that has resigned and named this node as successor. This node may then take over the leader's record
 * before the record expires, unless the record has changed since the resignation.
 */
function onHandOver(context: LeaseContext, { nonce, round }: LeaseMessage): void {
  if (round < context.state.roundSeen) return;
  context.change({ invited: { nonce, round } });
  readRecord(context);
}

function onTimer(context: LeaseContext, timer: TimerKind): void {
  if (timer === 'poll') readRecord(context);
  else if (timer === 'renewRecord') renewRecord(context);
}

const findSuccessor = (context: LeaseContext): NodeId | undefined =>
  findHighestRanked(context.state, [...context.state.live]);

/**
 * Stops renewing the record and invites the successor to take it over at once. Without a successor, other nodes take over the record when
 * it has expired. Nothing is written to the bucket, so this also works if this node cannot reach the bucket.
 */
function release(context: LeaseContext, named: NodeId | undefined): void {
  const { holding } = context.state;
  const to = named ?? findSuccessor(context);
  context.clearTimers('renewRecord');
  context.change({ holding: undefined, taking: undefined });
  if (holding === undefined || to === undefined) return;
  context.emit({
    kind: 'send',
    to,
    message: { kind: 'handOver', from: context.self, nonce: context.state.config.instance, round: holding.round },
  });
}

/**
 * The leader is the node that holds a record in a key-value bucket of NATS. The holder renews the record regularly. If the record is
 * unchanged for long enough, another node takes it over. Each takeover has a number, the round, from a counter in the same bucket. The
 * bucket needs to support only three operations: get, create, and update if the revision matches.
 * This resembles the election recipe of ZooKeeper with an ephemeral node. But this bucket does not report that a record has expired, so the
 * other nodes measure the time themselves.
 */
export const lease = createStrategy<LeaseState>({
  name: 'lease',
  createState: (elector) => ({
    ...elector,
    asks: 0,
    asked: undefined,
    seen: undefined,
    recordKnown: false,
    taking: undefined,
    holding: undefined,
    invited: undefined,
    roundSeen: 0,
  }),
  onStarted: readRecord,
  chooseTimeoutMs: (context) => context.t.leaderTimeoutMs + context.random(context.t.spreadMs),
  // Called when no leader sent a message in time. A node that does not hold the record only waits. The holder of the record claims a term
  // again, because its last claim may have failed. Otherwise no node would lead: the holder renews the record, so no other node can take it
  // over.
  campaign: (context) => (context.state.holding === undefined ? context.waitForLeader() : claim(context)),
  onMessage: (context, message) => {
    if (message.kind === 'handOver') onHandOver(context, message);
  },
  onTimer,
  onReplied,
  onMemberLost: () => undefined,
  onLeaderAccepted: (context) => {
    if (context.state.taking !== undefined) context.change({ taking: undefined });
  },
  onBecameLeader: (context) => context.change({ taking: undefined }),
  onLeaderResigned: () => undefined,
  getQuorumLeaseUntil: (state) => state.holding?.until ?? -Infinity,
  release,
  findSuccessor,
  describeBlockingVoters: () => undefined,
} satisfies StrategyHooks<LeaseState>);
