import { mkdir, readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceContendedFile } from '@das/atomic-fs';
import { type Clock, ignoreMissing, succeeds, contains, getParent } from '@das/kernel';
import { createId } from '@das/platform/basics';
import type { LocalJobRecord, ReplayPlan, ManifestFolder } from '@das/local-workspaces';

/** A replay that was completed after the death of the process that had recorded it. */
export interface LateReplay extends Pick<LocalJobRecord, 'job' | 'folder'> {
  /** The folders of the changed files. */
  readonly changed: readonly string[];
  /** Ms since 1970. Missing while the replay runs, and if its process was killed. */
  readonly endedAt?: number;
}

/** An entry must outlast each command that has started before it, and still reads its items (ms). */
const keptMs = 86_400_000;
const suffix = '.json';

const concerns = ({ folder, changed }: LateReplay, other: string): boolean =>
  contains(folder, other) || changed.some((one) => contains(other, one));

/** The log of the late replays of one user. With it, a command learns what another process has changed during its start (ADR 26). */
export class LateReplays {
  readonly #path: string;

  constructor(
    manifests: ManifestFolder,
    private readonly clock: Pick<Clock, 'now'>,
  ) {
    this.#path = join(manifests.path, 'late-replays');
  }

  /** Runs a replay, and logs it. A full disk does not prevent the replay. @throws the errors of `replay`. */
  async run<T>({ job, folder }: LocalJobRecord, { batches }: ReplayPlan, replay: () => Promise<T>): Promise<T> {
    const paths = batches.flat().flatMap((step) => (step.kind === 'rename' ? [step.from, step.path] : step.path));
    if (paths.length === 0) return replay();
    const name = createId() + suffix;
    const entry = { job, folder, changed: [...new Set(paths.map(getParent))] };
    await succeeds(this.#write(name, entry));
    try {
      return await replay();
    } finally {
      await succeeds(this.#write(name, { ...entry, endedAt: this.clock.now() }));
    }
  }

  /** Returns a replay that concerns a folder, and has ended after `since` (ms since 1970). Deletes old entries. @throws file system errors. */
  async find(folder: string, since: number): Promise<LateReplay | undefined> {
    const names = await readdir(this.#path).catch(() => []);
    let found: LateReplay | undefined;
    for (const name of names.filter((one) => one.endsWith(suffix))) {
      const text = await readFile(join(this.#path, name), 'utf8').catch(ignoreMissing);
      if (text === undefined) continue;
      const entry = JSON.parse(text) as LateReplay;
      const { endedAt = Infinity } = entry;
      const now = this.clock.now();
      if (endedAt > since && concerns(entry, folder)) found = entry;
      // Neither a killed process nor a clock that was set back may refuse the next command too.
      if (endedAt > now) await this.#write(name, { ...entry, endedAt: now });
      else if (now - endedAt > keptMs) await rm(join(this.#path, name), { force: true });
    }
    return found;
  }

  async #write(name: string, entry: LateReplay): Promise<void> {
    await mkdir(this.#path, { recursive: true, mode: 0o700 });
    await replaceContendedFile(join(this.#path, name), JSON.stringify(entry), createId());
  }
}
