import type { EndedJobView } from '@das-node/client';
import { OnJobEnded } from '@das-node/client/nest';
import { Injectable, Logger } from '@nestjs/common';

/** Reports the end of each count. Only one replica of the service does that, also for a job that has ended while none was running. */
@Injectable()
export class PrimesReporter {
  readonly #log = new Logger('Primes');

  @OnJobEnded({ group: 'primes-reporter', name: 'primes' })
  report({ id, state, items }: EndedJobView): void {
    this.#log.log(`job ${id} has ended as ${state}, with ${items.committed} of ${items.total} blocks`);
  }
}
