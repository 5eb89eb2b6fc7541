import type { ChildProcess } from 'node:child_process';
import type { Cancel, Clock } from '@das/kernel';

const pingEveryMs = 5_000;
const unansweredMax = 6;
/** Time without a reply after which a child process is considered frozen (ms). */
export const frozenAfterMs = pingEveryMs * unansweredMax;

const ping = { kind: 'ping' } as const;
const pong = { kind: 'pong' } as const;
const isKind = (message: unknown, kind: string): boolean =>
  typeof message === 'object' && message !== null && 'kind' in message && message.kind === kind;

/**
 * Calls `onFrozen` once if the event loop of a child process does not reply for {@link frozenAfterMs}. The child must call
 * {@link replyToPings}.
 * Counts unanswered pings instead of measuring the time, because this process can be suspended too. During a suspension, this process sends
 * no pings. So it does not consider the child frozen afterwards.
 */
export function watchChild(child: ChildProcess, clock: Pick<Clock, 'callEvery'>, onFrozen: () => void): Cancel {
  if (child.exitCode !== null || child.signalCode !== null) return () => undefined;
  let unanswered = 0;
  const onMessage = (message: unknown): void => {
    if (isKind(message, pong.kind)) unanswered = 0;
  };
  const cancel = clock.callEvery(pingEveryMs, () => {
    if (unanswered === unansweredMax) {
      stop();
      onFrozen();
      return;
    }
    unanswered += 1;
    // If the channel to the child is closed, sending fails. The child then exits soon, and the code that started it handles the exit.
    if (child.connected) child.send(ping, () => undefined);
  });
  const stop = (): void => {
    cancel();
    child.off('message', onMessage).off('exit', stop);
  };
  child.on('message', onMessage).once('exit', stop);
  return stop;
}

/** Replies to the pings of the parent process, which calls {@link watchChild}. */
export function replyToPings(): void {
  if (!process.send) return;
  process.on('message', (message) => {
    if (isKind(message, ping.kind) && process.connected) process.send?.(pong, undefined, undefined, () => undefined);
  });
}
