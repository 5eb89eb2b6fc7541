import { join } from 'node:path';
import type { Assignment, JobSpec, Range, Ranges } from '@das/contracts';
import type { PartItems } from '@das/environments';
import { succeeds } from '@das/kernel';
import { yieldTurn } from '@das/platform/basics';
import {
  type Flusher,
  type InputFile,
  findInDoubt,
  IntentFolder,
  NamedFiles,
  readInputStamp,
} from '@das/local-workspaces';
import type { JobPlace, Workspaces } from '../environments/workspaces.js';
import { type AttemptJournal, refuseFolder } from './attempt-journal.js';

/** A part of functions can have millions of items. The search ends if this many have named no file. */
const plainItemsMax = 2_000;
/** Number of examined items after which other tasks may run. */
const itemsPerTurn = 64;

export interface IntentContext {
  readonly createId: () => string;
  readonly workspaces: Pick<Workspaces, 'findJournals'>;
  readonly flusher: Flusher;
}

/** The write-ahead record of one local attempt (ADR 26). */
export class AttemptIntent {
  #writing: Promise<void> | undefined;
  #path: string | undefined;
  #running: Range | undefined;
  #isUnsettled = false;
  #worker: 'unused' | 'working' | 'reported' = 'unused';

  constructor(
    private readonly context: IntentContext,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
    private readonly items: PartItems,
    private readonly journal: Pick<AttemptJournal, 'name' | 'open'> | undefined,
  ) {
    this.#running = assignment;
  }

  /**
   * Must resolve before the first item starts. Can be called in advance, and again.
   * @throws NodeIncompatibleError; the errors of {@link PartItems.readTexts}.
   */
  async write(): Promise<void> {
    const place = await this.context.workspaces.findJournals(this.spec);
    // The calls of a Python program end with that program, so no job continues them.
    if (this.#running === undefined || (place.manifest.series === undefined && this.journal === undefined)) return;
    await (this.#writing ??= this.#write(place));
  }

  async #write({ manifest, folder, intents, boot, host }: JobPlace): Promise<void> {
    const { from, to } = this.assignment;
    const { inputs, paths } = await this.#examine(new NamedFiles(manifest, this.items.hasFiles));
    const journal = this.journal && join(folder.path, this.journal.name);
    this.#isUnsettled = this.spec.command?.perItem !== true && inputs.length > 0;
    try {
      const { isShared } = await folder.prepare();
      const head = {
        from,
        to,
        boot,
        host: isShared ? host : undefined,
        journal,
        paths,
        isUnsettled: this.#isUnsettled,
      };
      this.#path = await intents.add(this.context.createId(), head, inputs);
      this.context.flusher.watch(this.#path, this.#running);
    } catch (error) {
      refuseFolder(intents, error);
    }
  }

  async #examine(files: NamedFiles): Promise<{ inputs: InputFile[]; paths: string[] }> {
    const { command, options } = this.spec;
    const inputs: InputFile[] = [];
    const paths = new Set([...files.listFixedPaths(), ...(options.write ?? [])]);
    // The blocks of standard input are data, not names.
    if (command?.values?.blocks !== undefined) return { inputs, paths: [...paths] };
    let item = this.assignment.from;
    for await (const json of this.items.readTexts()) {
      for (const file of files.describeInputs(json, item)) inputs.push(file);
      for (const folder of files.listFolders(json, item)) paths.add(folder);
      item += 1;
      if (command?.perItem !== true && inputs.length === 0 && item - this.assignment.from >= plainItemsMax) break;
      if (item % itemsPerTurn === 0) await yieldTurn();
    }
    return { inputs, paths: [...paths] };
  }

  /** Returns the items that an earlier attempt of this job may have finished. @throws the errors of {@link AttemptJournal.open}. */
  async findInDoubt(): Promise<Ranges> {
    const notes = (await this.journal?.open())?.recovery.notes ?? [];
    if (notes.length === 0 && !this.#isUnsettled) return [];
    const { intents } = await this.context.workspaces.findJournals(this.spec);
    const all = await intents.readAll(this.assignment).catch((error: unknown) => refuseFolder(intents, error));
    // An attempt that has just returned these items is unsettled too, but it is not flushed yet.
    const lost = all.filter(({ isUnsettled, pending }) => isUnsettled === true && pending.length === 0);
    const interrupted = [...notes.flatMap(({ items }) => items), ...lost];
    return findInDoubt(all, interrupted, readInputStamp);
  }

  /** Says that only these items can still run. Without `running`, the attempt has ended. */
  narrow(running?: Range): void {
    if (this.#running === undefined) return;
    this.#running = running;
    if (this.#path !== undefined) this.context.flusher.watch(this.#path, running);
  }

  /** `reported`: the worker has ended its part, and has reported every item that it has started. */
  markWorker(state: 'working' | 'reported'): void {
    this.#worker = state;
  }

  /** Never rejects, because an unsettled intent only lets a retry check more items. */
  async close(isCommitted: boolean): Promise<void> {
    this.narrow();
    if (this.#worker === 'working' || (this.#worker === 'reported' && !isCommitted)) return;
    await this.#writing?.catch(() => undefined);
    if (this.#isUnsettled && this.#path !== undefined) await succeeds(IntentFolder.settle(this.#path));
  }
}
