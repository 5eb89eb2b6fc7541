import { join } from 'node:path';
import { type Assignment, type JobSpec, type Range, type Ranges } from '@das/contracts';
import { yieldTurn } from '@das/platform/basics';
import { type InputFile, NamedFiles, findInDoubt, readInputStamp, toInputStamp } from '@das/workspace';
import type { JobPlace } from '../../environments/workspaces.js';
import type { AttemptContext } from '../attempt-context.js';
import { type AttemptJournal, refuseFolder } from './attempt-journal.js';
import type { PartInput } from './part-input.js';

/** A part of functions can have millions of items. Each examined item costs about 10 µs. */
const functionItemsMax = 2_000;
/** Number of examined items after which other tasks may run. */
const itemsPerTurn = 64;

type IntentContext = Pick<AttemptContext, 'createId' | 'workspaces' | 'flusher'>;

/** Returns whether a later job can keep the results of single items of this attempt. */
export const needsIntent = ({ workspace, functions }: JobSpec, { kind }: Assignment): boolean =>
  workspace !== undefined && kind === 'map' && !functions.reduce;

/** The write-ahead record of one attempt in place (ADR 131). */
export class AttemptIntent {
  #writing: Promise<void> | undefined;
  #path: string | undefined;
  #running: Range | undefined;

  constructor(
    private readonly context: IntentContext,
    private readonly spec: JobSpec,
    private readonly assignment: Assignment,
    private readonly items: Pick<PartInput, 'hasFiles' | 'readTexts'>,
    private readonly journal: Pick<AttemptJournal, 'name' | 'open'> | undefined,
  ) {
    this.#running = assignment;
  }

  /** Must resolve before the first item starts. Can be called in advance, and again. @throws NodeIncompatibleError; the errors of {@link PartInput}. */
  async write(): Promise<void> {
    const place = await this.context.workspaces.findJournals(this.spec);
    // The calls of a Python program end with that program, so no job continues them.
    if (this.#running === undefined || (place.proof.series === undefined && this.journal === undefined)) return;
    await (this.#writing ??= this.#write(place));
  }

  async #write({ proof, folder, intents, boot, host }: JobPlace): Promise<void> {
    const { from, to } = this.assignment;
    const { inputs, paths } = await this.#examine(new NamedFiles(proof, this.items.hasFiles));
    const journal = this.journal && join(folder.path, this.journal.name);
    try {
      const { isShared } = await folder.prepare();
      const head = { from, to, boot, host: isShared ? host : undefined, journal, paths };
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
    for await (const json of this.items.readTexts(command?.perItem === true ? Infinity : functionItemsMax)) {
      for (const file of files.findInputs(json, item)) inputs.push([item, file.path, toInputStamp(file)]);
      for (const folder of files.listFolders(json, item)) paths.add(folder);
      item += 1;
      if (item % itemsPerTurn === 0) await yieldTurn();
    }
    return { inputs, paths: [...paths] };
  }

  /** Returns the items that an earlier attempt of this job may have finished. @throws the errors of {@link AttemptJournal.open}. */
  async findInDoubt(): Promise<Ranges> {
    const notes = (await this.journal?.open())?.recovery.notes ?? [];
    if (notes.length === 0) return [];
    const { intents } = await this.context.workspaces.findJournals(this.spec);
    const all = await intents.readAll().catch((error: unknown) => refuseFolder(intents, error));
    const interrupted = notes.flatMap(({ items }) => items);
    return findInDoubt(all, interrupted, readInputStamp);
  }

  /** Says that only these items can still run. Without `running`, the attempt has ended for ever. */
  narrow(running?: Range): void {
    if (this.#running === undefined) return;
    this.#running = running;
    if (this.#path !== undefined) this.context.flusher.watch(this.#path, running);
  }

  close(): void {
    this.narrow();
  }
}
