import { type RunningDetail, finishItemsMs, nameItem, stopGraceMs } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK, LOGGER, type Logger, sleep } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorShell } from '../attempts/executor-shell.js';
import { RunningItems } from '../attempts/running-items.js';
import { ExecutorSettings } from '../config.js';
import { HeartbeatsService } from './heartbeats.service.js';
import { NodeService } from './node.service.js';

const checkMs = 50;
/** Time in which the leader assigns the returned parts (ms). A new leader could not tell that they have not begun. */
const handOverMs = 200;
/** Number of the items that a note names. */
const namedMax = 10;

/** Lets the running items with effects finish before the node stops, because an interrupted one would run again (ADR 21). */
@Injectable()
export class OrderlyStop {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Logger,
    private readonly settings: ExecutorSettings,
    private readonly shell: ExecutorShell,
    private readonly running: RunningItems,
    private readonly heartbeats: HeartbeatsService,
    private readonly node: NodeService,
  ) {}

  /** Ends all attempts while the other services of the node still run, because one of them may be the leader. */
  async finishWork(interrupt: AbortSignal): Promise<void> {
    // The signal has then ended the workers too.
    if (this.settings.DAS_STOP_SIGNAL === 'all') return;
    const isIdle = this.shell.state.attempts.size === 0;
    await this.#finishItems(interrupt);
    await this.node.stop();
    if (!isIdle) await sleep(this.clock, handOverMs);
  }

  /** Starts only the nested jobs that the items wait for. Resolves when they have ended, after `interrupt`, or after five minutes. */
  async #finishItems(interrupt: AbortSignal): Promise<void> {
    const { clock, shell } = this;
    const isWaiting = (): boolean => shell.attempts.listWithEffects().length > 0;
    if (!isWaiting()) return;
    shell.beginShutdown(true);
    this.heartbeats.send();
    shell.attempts.finishRunningItems();
    const endMs = clock.monotonic() + finishItemsMs;
    // The second signal of `--now` arrives a moment after the first.
    await sleep(clock, checkMs, interrupt);
    if (isWaiting() && !interrupt.aborted)
      await this.#report((items) => `waits up to ${finishItemsMs / 60_000} min for ${items}`);
    while (isWaiting() && !interrupt.aborted && clock.monotonic() < endMs) await sleep(clock, checkMs, interrupt);
    if (!isWaiting()) return;
    await this.#report((items) => `interrupts ${items}; what does not end within ${stopGraceMs / 1_000} s runs again`);
  }

  async #report(describe: (items: string) => string): Promise<void> {
    const attempts = this.shell.attempts.listWithEffects().flatMap(({ working }) => working ?? []);
    const { items, more } = await this.running.list({ limit: namedMax }, attempts);
    const note = describe(`${items.map(nameRunning).join(', ') || 'its running items'}${more ? ' and more' : ''}`);
    this.log.warn({}, `the node stops, and ${note}`);
    this.heartbeats.stopNote = note;
    this.heartbeats.send();
  }
}

const nameRunning = ({ job, step, item }: RunningDetail): string =>
  `${step === 'map' && item !== undefined ? nameItem(item) : step} of job ${job}`;
