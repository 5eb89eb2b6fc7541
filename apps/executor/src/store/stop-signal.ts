import { Injectable } from '@nestjs/common';

/** Ends the requests that wait for an unavailable store and belong to no single attempt, such as the fetch of a script. */
@Injectable()
export class StopSignal {
  readonly #controller = new AbortController();

  /** Is aborted during the shutdown, when the node has no attempts any more. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  abort(): void {
    this.#controller.abort();
  }
}
