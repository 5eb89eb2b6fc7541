import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CopyRefusal } from '@das/contracts';
import { ProofFolder } from '../proofs/proof-folder.js';
import { StagingJournal, getProgressFile } from '../proofs/staging-journal.js';
import type { Inspector } from '../service/inspector.js';
import { RefusalError } from '../service/refusal.js';
import { type ReplayPlan, Replayer } from '../service/replay.js';
import { StagedPart } from '../service/staged-part.js';
import { withWalker } from '../service/walker.js';
import type { ViewChange } from '../view/ports.js';
import { type LocalSource, toVersion } from './local-source.js';

/** Returns the logs of a view to the files of this machine, with the zones of a {@link LocalSource}. */
export class LocalReplay {
  readonly proofs: ProofFolder;
  readonly #replayer: Replayer;
  readonly #context: ConstructorParameters<typeof StagedPart>[0];

  constructor(home: string, source: LocalSource) {
    this.proofs = new ProofFolder({ HOME: home });
    this.#replayer = new Replayer(this.proofs);
    const inspector: Pick<Inspector, 'look' | 'claimDuring' | 'toVersion' | 'isOwn'> = {
      claimDuring: (_, change) => change(),
      look: (walker, path) => ({ zone: source.findZone(path), ...walker.find(path) }),
      toVersion,
      isOwn: () => true,
    };
    const load = { listBytes: 0, awaitedBytes: 0 };
    this.#context = { inspector: inspector as Inspector, journal: new StagingJournal(this.proofs), load };
  }

  /** Returns a refusal, or the text of a failure. `afterRecord` runs between the record and the replay. */
  async apply(
    changes: readonly ViewChange[],
    afterRecord: (plan: ReplayPlan) => unknown = () => undefined,
  ): Promise<CopyRefusal | string | undefined> {
    const staged = new StagedPart(this.#context);
    try {
      for (const { change } of changes) staged.add(change);
      for (const [index, { content }] of changes.entries())
        for (const [start, end] of content?.ranges ?? [])
          withWalker((walker) => staged.write(walker, index, start, readFileSync(content!.file).subarray(start, end)));
      const record = async (plan: unknown) => (await afterRecord(plan as ReplayPlan), true);
      const { failure } = await this.#replayer.commit(staged, {
        path: '',
        record,
        readDecision: async () => undefined,
      });
      staged.discard(true);
      return failure;
    } catch (error) {
      staged.discard();
      if (error instanceof RefusalError) return error.refusal;
      throw error;
    }
  }

  /** Begins a replay in a process that dies after this number of calls. Returns false if the replay has fewer. */
  crash({ stage, batches }: ReplayPlan, calls: number): boolean {
    const args = ['-I', '-S', '-B', join(__dirname, 'crash_replay.py'), join(__dirname, '../../python'), `${calls}`];
    const input = JSON.stringify({ batches, progress: getProgressFile(this.proofs, stage) });
    const { status, stderr } = spawnSync('/usr/bin/python3', args, { input, encoding: 'utf8' });
    if (status !== 0 && status !== 9) throw new Error(`the replay has failed: ${stderr}`);
    return status === 9;
  }

  close(): Promise<void> {
    return this.#replayer.close();
  }
}
