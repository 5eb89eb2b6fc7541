import { closeSync, fstatSync, openSync } from 'node:fs';
import { join } from 'node:path';
import type { PooledWorker } from '@das/workers';

/** Reads the mark with which a confined worker proves that its items have not used the network. `network_watch.py` writes it. */
export class NetworkProof {
  #handle: number | undefined;
  #holds = false;

  /** Must be created before the worker loads its command. @throws file system errors. */
  constructor({ place, gone }: Pick<PooledWorker, 'place' | 'gone'>) {
    // The descriptor outlives the folder of the worker, so the mark can be read after a crash.
    const handle = (this.#handle = openSync(join(place.folder, '.das-network'), 'wx', 0o600));
    const close = (): void => {
      this.#holds = this.holds;
      this.#handle = undefined;
      closeSync(handle);
    };
    void gone.then(close, close);
  }

  get holds(): boolean {
    return this.#handle === undefined ? this.#holds : fstatSync(this.#handle).size === 1;
  }
}
