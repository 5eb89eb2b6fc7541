import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FallbackReason } from '@das/contracts';
import { type ReplayPlan, PartRecord, RecordDraft, ManifestFolder } from '@das/local-workspaces';
import {
  type Inspector,
  type RecordedPlan,
  StagingJournal,
  Committer,
  OldVersions,
  SharedOutputs,
  StagedPart,
} from '@das/file-service';
import { FallbackError } from '@das/path-rules';
import type { MountChange } from '../ports.js';
import { type LocalSource, toVersion } from './local-source.js';
import { createManifest } from '@das/local-workspaces/testing';
import { crashReplay } from '@das/file-service/testing';

/** Returns the logs of a mount to the files of this machine, with the zones of a {@link LocalSource}. */
export class LocalReplay {
  readonly manifests: ManifestFolder;
  readonly #committer: Committer;
  readonly #context: ConstructorParameters<typeof StagedPart>[0];

  constructor(home: string, source: LocalSource) {
    this.manifests = new ManifestFolder({ HOME: home });
    this.#committer = new Committer(this.manifests);
    const inspector: Pick<Inspector, 'look' | 'claim' | 'release' | 'toVersion' | 'isOwn'> = {
      claim: () => undefined,
      release: () => undefined,
      look: (walker, path) => ({ zone: source.findZone(path), ...walker.find(path) }),
      toVersion,
      isOwn: () => true,
    };
    const load = { listBytes: 0, awaitedBytes: 0 };
    this.#context = {
      inspector: inspector as Inspector,
      journal: new StagingJournal(this.manifests, this.manifests.path),
      load,
      oldVersions: new OldVersions(createManifest(), this.manifests, () => undefined),
      outputs: new SharedOutputs(() => undefined),
    };
  }

  /** Returns a fallback, or the text of a failure. `afterRecord` runs between the record and the replay. */
  async apply(
    changes: readonly MountChange[],
    afterRecord: (plan: RecordedPlan) => unknown = () => undefined,
  ): Promise<FallbackReason | string | undefined> {
    const staged = new StagedPart(this.#context);
    const { path, replays } = this.manifests;
    const draft = new RecordDraft(new PartRecord({ folder: path, manifest: path, replays }, 'record'));
    const readPlan = () => JSON.parse(readFileSync(draft.path, 'utf8')) as ReplayPlan;
    draft.record.adopt = () => (afterRecord({ ...readPlan(), record: draft.path }), true);
    try {
      for (const { change } of changes) staged.add(change);
      for (const [index, { content }] of changes.entries())
        for (const [start, end] of content?.ranges ?? [])
          staged.write(index, start, readFileSync(content!.file).subarray(start, end));
      const { failure } = await this.#committer.commit(staged, draft);
      staged.discard(true);
      return failure;
    } catch (error) {
      staged.discard();
      if (error instanceof FallbackError) return error.fallback;
      throw error;
    }
  }

  /** The crashing process stands in for the helper, so that one ends too. */
  crash(plan: ReplayPlan, calls: number): boolean {
    void this.#committer.close();
    return crashReplay([{ ...plan, progress: join(this.manifests.replays, plan.progress) }], calls);
  }

  close(): Promise<void> {
    return this.#committer.close();
  }
}
