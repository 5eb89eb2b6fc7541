import type { Clock } from '@das/kernel';
import { requestHttp, waitUntil } from '@das/platform/basics';
import { z } from 'zod';

const probeTimeoutMs = 30_000;
const reasonsSchema = z.object({ reasons: z.array(z.string()) });

/** Checks repeatedly whether a node is ready, and keeps the reason why the node is not ready yet. */
export class ReadyProbe {
  /** The last known reason why the node is not ready. */
  waitsFor = 'its services have not started';
  #stopped = false;

  constructor(private readonly clock: Clock) {}

  /** Resolves when `GET /health/ready` of the API at this base URL reports success, or after {@link stop}. */
  async waitUntilReady(rest: string): Promise<void> {
    this.waitsFor = `${rest} does not respond`;
    await waitUntil(async () => this.#stopped || (await this.#check(rest)), { clock: this.clock, withinMs: Infinity });
  }

  stop(): void {
    this.#stopped = true;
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
