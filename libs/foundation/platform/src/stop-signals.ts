import type { ChildProcess } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import { effectsSilenceMs, finishItemsMs } from '@das/contracts';
import type { Clock } from '@das/kernel';

/**
 * Turns the signals of a process into the two stages of its stop. The first signal lets running items finish. With a second one, SIGINT
 * interrupts them. SIGTERM alone never does, because two programs can ask for the same stop.
 */
export class StopSignals {
  readonly stop = new AbortController();
  readonly interrupt = new AbortController();
  /** Two signals that are sent together can arrive in any order. */
  #hasSigint = false;

  readonly receive = (signal?: string): void => {
    this.#hasSigint ||= signal === 'SIGINT';
    if (this.stop.signal.aborted && this.#hasSigint) this.interrupt.abort();
    this.stop.abort();
  };
}

interface StopOptions {
  readonly clock: Pick<Clock, 'callAfter'>;
  /** The time that the process needs without running items (ms). */
  readonly withinMs: number;
  /** Until this signal, running items may finish. Without it, they are interrupted. */
  readonly interrupt?: AbortSignal | undefined;
  /** Whether the process has reported that it waits for items. @default true */
  readonly isFinishing?: () => boolean;
}

/** Stops a running child process that has {@link StopSignals}, and kills it if it takes too long. Resolves when it has exited. */
export async function stopChild(child: ChildProcess, options: StopOptions): Promise<void> {
  const { clock, withinMs, interrupt = AbortSignal.abort(), isFinishing = () => true } = options;
  const kill = (): void => void child.kill('SIGKILL');
  const exited = once(child, 'exit');
  const timers = [
    // A stalled process cannot report its items.
    clock.callAfter(effectsSilenceMs + withinMs, () => isFinishing() || kill()),
    clock.callAfter(finishItemsMs + withinMs, kill),
  ];
  const hurry = (): void => {
    child.kill('SIGINT');
    timers.push(clock.callAfter(withinMs, kill));
  };
  child.kill('SIGTERM');
  using _listener = addAbortListener(interrupt, hurry);
  await exited;
  for (const cancel of timers) cancel();
}
