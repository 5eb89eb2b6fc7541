import { Injectable } from '@nestjs/common';

/** Cancels the requests that wait for an unavailable store and belong to no single attempt, such as the fetch of a script. */
@Injectable()
export class StopSignal {
  readonly #controller = new AbortController();

  /** Is aborted during the shutdown, when the node no longer has attempts. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  abort(): void {
    this.#controller.abort();
  }
}
