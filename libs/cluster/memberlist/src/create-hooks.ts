import { noBytes } from './core/codec/bytes.js';
import type { Hooks } from './core/hooks.js';
import type { Delegates } from './delegates.js';
import type { EngineListener } from './engine/listener.js';

/**
 * Creates the hooks of the core from the application's delegates. The delegates `aliveProblem`, `mergeProblem`, `broadcasts` and
 * `noStreamPing` must exist before this call. If the application assigns them later, the core does not call them.
 */
export function createHooks(delegates: Delegates): Omit<Hooks, 'wireOverhead'> {
  return {
    ...(delegates.aliveProblem && { aliveProblem: (member) => delegates.aliveProblem?.(member) }),
    ...(delegates.mergeProblem && { mergeProblem: (members) => delegates.mergeProblem?.(members) }),
    ...(delegates.broadcasts && {
      userBroadcasts: (overhead, limit) => delegates.broadcasts?.(overhead, limit) ?? [],
    }),
    ...(delegates.noStreamPing && { noStreamPing: (name) => delegates.noStreamPing?.(name) === true }),
    ackPayload: () => delegates.ackPayload?.(),
    localState: (join) => delegates.localState?.(join) ?? noBytes,
  };
}

/** Forwards the notifications of an engine to the delegates. */
export function createListener(delegates: Delegates): EngineListener {
  return {
    onMemberChange: (change, member) => {
      if (change === 'join') delegates.onJoin?.(member);
      else if (change === 'leave') delegates.onLeave?.(member);
      else if (change === 'update') delegates.onUpdate?.(member);
      else if (change === 'suspect') delegates.onSuspect?.(member);
      else delegates.onRefute?.(member);
    },
    onConflict: (existing, other) => delegates.onConflict?.(existing, other),
    onUserMessage: (payload) => delegates.notifyMessage?.(payload),
    onRemoteState: (payload, join) => delegates.mergeRemoteState?.(payload, join),
    onProbed: (member, rttMs, payload) => delegates.onPing?.(member, rttMs, payload),
    queueDepth: (waiting) => delegates.onQueueDepth?.(waiting),
    note: (note) => delegates.onNote?.(note),
  };
}
