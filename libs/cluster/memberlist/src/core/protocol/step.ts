import { handleAlive } from './alive.js';
import { handleAck, handleIndirectPing, handleNack, handlePing, pingAddress, endPing, endRelay } from './ping.js';
import type { Message } from '../codec/message.js';
import { handleDead } from './dead.js';
import type { Effect } from '../effects.js';
import type { NodeEvent } from '../hooks.js';
import { gossip, isGossipIdle } from './gossip.js';
import { leave, start, update } from './lifecycle.js';
import { type Node, type StepContext, note } from '../node.js';
import { corroborate, endProbe, onProbeSendFailed, startNextProbe, handleProbeTimeout, onStreamPing } from './probe.js';
import { merge, pushPull } from './push-pull.js';
import { endSuspicion, handleSuspect } from './suspect.js';
import { remind } from './remind.js';
import type { Timer } from '../timers.js';
import { getPushPullScale } from '../timing.js';
import type { Address, Rng } from '../types.js';

/**
 * Runs one step of the protocol: applies an event to a node at time `now` (ms of any monotonic clock). Changes the node in place. Returns
 * effects, which the caller must perform in order. This function does no I/O, reads no clock, and gets random numbers only from `rng`.
 */
export function step(node: Node, event: NodeEvent, now: number, rng: Rng): Effect[] {
  const context: StepContext = { node, now, rng, effects: [] };
  handle(context, event);
  node.timers.discard((timer) => isStale(node, timer));
  for (const token of node.doneTokens.splice(0)) context.effects.push({ kind: 'broadcastDone', token });
  return context.effects;
}

/** Returns the time of the next `wake` in ms, or undefined before the start. */
export function getNextWake(node: Node): number | undefined {
  return node.timers.next;
}

function handle(context: StepContext, event: NodeEvent): void {
  switch (event.kind) {
    case 'start':
      return start(context, event.address, event.meta);
    case 'wake':
      return wake(context);
    case 'message':
      return handleMessage(context, event.message, event.from);
    case 'sendFailed':
      return onProbeSendFailed(context, event.seqNo);
    case 'streamPinged':
      return onStreamPing(context, event.seqNo, event.answered);
    case 'pushPull':
      return merge(context, event.remote);
    case 'ping':
      return pingAddress(context, event.to, event.node, event.id);
    case 'update':
      return update(context, event.meta, event.token);
    case 'leave':
      return leave(context, event.token);
    case 'paused':
      return handlePause(context, event.lateMs);
  }
}

function handleMessage(context: StepContext, message: Message, from: Address): void {
  switch (message.kind) {
    case 'ping':
      return handlePing(context, message, from);
    case 'indirectPing':
      return handleIndirectPing(context, message, from);
    case 'ack':
      return handleAck(context, message);
    case 'nack':
      return handleNack(context, message);
    case 'suspect':
      handleSuspect(context, message);
      return corroborate(context, message);
    case 'alive':
      return handleAlive(context, message);
    case 'dead':
      return handleDead(context, message);
    case 'user':
      context.effects.push({ kind: 'userMessage', payload: message.payload });
      return;
    case 'error':
      return note(context, 'remoteError', message.error);
  }
}

/** Fires the timers that were due at the start of the call. Timers that are set during the call wait for the next wake. */
function wake(context: StepContext): void {
  const { timers } = context.node;
  for (let left = timers.size; left > 0; left--) {
    const due = timers.take(context.now);
    if (due === undefined) return;
    fire(context, due.timer, due.at);
  }
}

function fire(context: StepContext, timer: Timer, at: number): void {
  switch (timer.kind) {
    case 'probeTick':
      reschedule(context, timer, at, context.node.config.probeIntervalMs);
      return startNextProbe(context);
    case 'gossipTick':
      if (isGossipIdle(context)) {
        context.node.gossipRestsSince = at;
        return;
      }
      reschedule(context, timer, at, context.node.config.gossipIntervalMs);
      return gossip(context);
    case 'pushPullTick':
      reschedule(context, timer, at, getPushPullScale(context.node.config.pushPullIntervalMs, context.node.table.size));
      return pushPull(context);
    case 'queueCheckTick':
      reschedule(context, timer, at, context.node.config.queueCheckIntervalMs);
      context.effects.push({ kind: 'queueDepth', waiting: context.node.queue.length });
      return;
    case 'probeTimeout':
      return handleProbeTimeout(context, timer.seqNo);
    case 'probeEnd':
      return endProbe(context, timer.seqNo);
    case 'relayEnd':
      return endRelay(context, timer.seqNo);
    case 'pingEnd':
      return endPing(context, timer.seqNo);
    case 'suspicion':
      return endSuspicion(context, timer.name, at);
    case 'remind':
      return remind(context, timer.name);
  }
}

/** Returns whether a timer has lost its purpose, e.g. because its probe has ended. The node need not wake up for such a timer. */
function isStale({ probe, relays, pings }: Node, timer: Timer): boolean {
  switch (timer.kind) {
    case 'probeTimeout':
      return probe?.seqNo !== timer.seqNo || probe.stage !== 'direct';
    case 'probeEnd':
      return probe?.seqNo !== timer.seqNo;
    case 'relayEnd':
      return !relays.has(timer.seqNo);
    case 'pingEnd':
      return !pings.has(timer.seqNo);
    default:
      return false;
  }
}

/** Sets a periodic timer again: at its previous time plus the interval. Skips times that have already passed. */
function reschedule({ node, now }: StepContext, timer: Timer, at: number, everyMs: number): void {
  const missed = Math.max(0, Math.floor((now - at) / everyMs));
  node.timers.set(at + (missed + 1) * everyMs, timer);
}

/**
 * Handles a pause of this process. The pause increases the health score of this node (0 is healthy). If a probe is running, a missing ack
 * does not cause a suspicion, because the ack may have arrived during the pause (Lifeguard §III: slow processing of messages).
 */
function handlePause(context: StepContext, lateMs: number): void {
  context.node.awareness.apply(1);
  if (context.node.probe !== undefined) context.node.probe.tainted = true;
  note(context, 'paused', `a timer fired ${Math.round(lateMs)} ms late`);
}
