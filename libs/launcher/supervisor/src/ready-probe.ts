import { type Cancel, type Clock, startLimitMs } from '@das/kernel';
import { requestHttp, waitUntil } from '@das/platform/basics';
import { z } from 'zod';

const probeTimeoutMs = 30_000;
const reasonsSchema = z.object({ reasons: z.array(z.string()) });

/** Checks repeatedly whether a node is ready, and keeps the reason why the node is not ready yet. */
export class ReadyProbe {
  /** The last known reason why the node is not ready. */
  waitsFor = 'its services have not started';
  #stopped = false;
  #cancelLimit: Cancel;

  /** `onLate` gets the reason if the start makes no progress for {@link startLimitMs}. */
  constructor(
    private readonly clock: Clock,
    private readonly onLate: (message: string) => void,
  ) {
    this.#cancelLimit = this.#startLimit();
  }

  /** Begins the time limit again, because a step that may take any time is under way. */
  recordProgress(step: string): void {
    if (this.#stopped) return;
    this.waitsFor = step;
    this.#cancelLimit();
    this.#cancelLimit = this.#startLimit();
  }

  #startLimit(): Cancel {
    return this.clock.callAfter(startLimitMs, () =>
      this.onLate(`not ready after ${startLimitMs / 1000} s: ${this.waitsFor}`),
    );
  }

  /** Resolves when `GET /health/ready` of the API at this base URL reports success, or after {@link stop}. */
  async waitUntilReady(rest: string): Promise<void> {
    this.waitsFor = `${rest} does not respond`;
    await waitUntil(async () => this.#stopped || (await this.#check(rest)), { clock: this.clock, withinMs: Infinity });
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelLimit();
  }

  async #check(rest: string): Promise<boolean> {
    try {
      // The node has just reported this port, and the request has no secret. So the probe works with any certificate.
      const options = { isUnverified: true, signal: AbortSignal.timeout(probeTimeoutMs) };
      const response = await requestHttp(`${rest}/health/ready`, options);
      const body = reasonsSchema.safeParse(JSON.parse(await response.text()));
      if (body.success) this.waitsFor = body.data.reasons.join('; ');
      return response.ok;
    } catch {
      return false;
    }
  }
}
