import type { Clock } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { type MachineFingerprint, isSameMachine } from '../core/machine-fingerprint.js';
import type { WorkspaceManifest } from '../core/manifest.js';
import { readMachineFingerprint } from '../machine/read-fingerprint.js';
import { type ManifestFolder, toWorkspaceId } from './manifest-folder.js';

/** `gone`: the client has certainly ended. `silent`: this machine cannot observe it, and it gives no sign. */
export type Presence = 'present' | 'gone' | 'silent';

/** A client without a sign for this time is silent (ms). */
const contactMs = 15_000;
/** Short parts share one observation for this time (ms). */
const trustMs = 100;
const jobsMax = 64;

interface Observation {
  readonly atMs: number;
  readonly heartbeat?: number | undefined;
  readonly presence: Presence;
}

/** Observes the clients of the jobs of this user (ADR 26). */
export class ClientWatch {
  readonly #last = new LRUCache<string, Observation>({ max: jobsMax });
  readonly #running = new Map<string, Promise<Presence>>();
  #place: Promise<MachineFingerprint> | undefined;

  constructor(
    private readonly manifests: Pick<ManifestFolder, 'getClientLivenessFiles'>,
    private readonly clock: Clock,
  ) {}

  /** Concurrent calls share one observation, which takes longer than `trustMs` on a busy node. @throws file system errors. */
  observe(manifest: WorkspaceManifest): Promise<Presence> {
    const { key } = manifest;
    return this.#running.getOrInsertComputed(key, () =>
      this.#observe(manifest).finally(() => this.#running.delete(key)),
    );
  }

  async #observe({ key, place }: WorkspaceManifest): Promise<Presence> {
    const last = this.#last.get(key);
    const atMs = this.clock.monotonic();
    if (last?.presence === 'present' && atMs - last.atMs < trustMs) return 'present';
    const signs = this.manifests.getClientLivenessFiles(toWorkspaceId(key));
    const isHere = isSameMachine(place, await (this.#place ??= readMachineFingerprint('/')));
    const isListening = isHere ? await signs.isListening() : undefined;
    const heartbeat = isListening === undefined ? await signs.readHeartbeat() : undefined;
    // The clocks of two hosts can differ. A change of the heartbeat then shows the client.
    const hasChanged = last !== undefined && last.heartbeat !== heartbeat && atMs - last.atMs < contactMs;
    const hasRecentHeartbeat =
      heartbeat === undefined || hasChanged || Math.abs(this.clock.now() - heartbeat) < contactMs;
    const presence = isListening === false ? 'gone' : hasRecentHeartbeat ? 'present' : 'silent';
    this.#last.set(key, { atMs, heartbeat, presence });
    return presence;
  }
}
