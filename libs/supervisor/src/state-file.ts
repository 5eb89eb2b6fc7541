import type { Cancel, Clock } from '@das/kernel';
import { type ClusterState, claimHome, removeState, restoreState, writeState } from './cluster-state.js';

/**
 * Interval between checks that the state file still exists (ms). If the file was deleted, the command line cannot find the cluster until
 * the next check restores the file.
 */
const stateCheckMs = 2_000;

/** Keeps the state file of a running cluster up to date. Writes happen one after the other, so that the newest state remains. */
export class StateFile {
  /** False if the last write failed, for example because the disk is full. The caller must then save the state again later. */
  isSaved = true;
  #writing: Promise<void> = Promise.resolve();
  #cancelCheck: Cancel = () => undefined;
  #releaseHome: Cancel = () => undefined;

  constructor(
    private readonly home: string,
    private readonly clock: Clock,
    private readonly collect: () => Promise<ClusterState>,
  ) {}

  /** Creates the file, and from then on restores it if it is deleted. @throws the errors of {@link claimHome}. */
  async claim(): Promise<void> {
    this.#releaseHome = await claimHome(this.home, await this.collect(), this.clock);
    this.#cancelCheck = this.clock.callEvery(stateCheckMs, () => {
      this.#writing = this.#writing.then(() => restoreState(this.home, this.collect)).catch(() => undefined);
    });
  }

  /** Writes the current state. Never rejects: see {@link isSaved}. */
  save(): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      try {
        await writeState(this.home, await this.collect());
        this.isSaved = true;
      } catch {
        this.isSaved = false;
      }
    });
    return this.#writing;
  }

  /** Ends the checks for a deleted file. */
  stopRestoring(): void {
    this.#cancelCheck();
  }

  /** Removes the file after the last write, and releases the home. */
  async release(): Promise<void> {
    await this.#writing;
    await removeState(this.home).finally(this.#releaseHome);
  }
}
