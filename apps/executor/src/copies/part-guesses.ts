import { resolve } from 'node:path';
import {
  type FileReply,
  type FileRequest,
  type PathFacts,
  fileExtentBytes,
  fileMessageBytes,
  fileMessagePaths,
  filePathCharsMax,
} from '@das/contracts';
import { type WantedExtent, listAncestors, listExtents } from '@das/workspace';
import type { CopyJob } from './copy-job.js';

/** A part fetches up to this number of extents of its inputs in advance. */
const inputExtentsMax = (64 * 1024 * 1024) / fileExtentBytes;

/** An older guess is renewed before its first use (ms). An item must see a file that another process has made while its part ran. */
const freshMs = 500;

/** The questions that travel with the first request of a part. */
export type Guesses = Pick<Extract<FileRequest, { ask: 'begin' }>, 'paths' | 'inputs' | 'folders'>;
export type Begun = Extract<FileReply, { answer: 'begin' }>;
export const noGuesses: Guesses = { paths: [], inputs: [], folders: [] };

/** The answers of one part. */
export interface PartFacts {
  find(path: string): PathFacts | undefined;
  /** Returns whether the part still runs. */
  isOpen(): boolean;
}

interface Guessed {
  readonly facts: Promise<PathFacts | undefined>;
  readonly askedAt: number;
}

/** Asks ahead for the work of one part. A guess that fails has no effect: the part then asks itself. */
export class PartGuesses {
  /** The guesses that the part has not used yet. */
  readonly #facts = new Map<string, Guessed>();
  readonly #attributes = new Map<string, Promise<FileReply | undefined>>();
  #items: ReadonlySet<string> = new Set();
  #learnHabit: ((path: string) => void) | undefined;
  #likely: string[] | undefined;
  #hasInputs = false;

  constructor(
    private readonly job: CopyJob,
    private readonly part: PartFacts,
  ) {}

  /** Lets the first request of the part carry the first questions of {@link foreseeItems}, and keeps the answers. */
  async askWithBegin(
    items: readonly string[] | undefined,
    begin: (guesses: Guesses) => Promise<Begun>,
  ): Promise<Begun> {
    const [guesses, askedAt] = [items ? this.#chooseGuesses(items) : noGuesses, this.job.clock.monotonic()];
    const begun = await begin(guesses);
    const contents = new Map(begun.extents.map(({ path, content }) => [path, content]));
    for (const [at, path] of guesses.paths.slice(0, begun.facts.length).entries()) {
      const [facts, content] = [begun.facts[at]!, contents.get(path)];
      this.#facts.set(path, { facts: Promise.resolve(facts), askedAt });
      if (facts.entry && content) this.job.extents.adopt({ path, entry: facts.entry, extent: 0 }, content);
    }
    for (const path of begun.plainFolders)
      this.#attributes.set(path, Promise.resolve({ answer: 'attributes', attributes: [] }));
    return begun;
  }

  /** Asks for the folders that the start of a worker resolves name by name. */
  foreseeStart(): void {
    const { folder = '/', variables = {} } = this.job.settings ?? {};
    const folders = [folder, ...(variables['PATH'] ?? '').split(':', fileMessagePaths)].map((one) =>
      resolve(folder, one),
    );
    this.#foreseeFacts(folders.filter((one) => one.length <= filePathCharsMax).flatMap(listAncestors));
  }

  /** Asks in one round trip for the paths that the items name, and for the paths that earlier items have derived from their names. */
  foreseeItems(items: readonly string[]): void {
    const { habits } = this.job.profile;
    [this.#items, this.#learnHabit] = [new Set(items), habits.watch(items)];
    this.#foreseeFacts(this.#listLikelyPaths(items));
    for (const path of habits.outputFolders.filter((one) => !this.#attributes.has(one)))
      this.#attributes.set(
        path,
        this.job.link.ask({ ask: 'attributes', path }).catch(() => undefined),
      );
    if (habits.readsItems) void this.#prefetchInputs();
  }

  /** Returns undefined unless a guess has asked for the path. An old guess is renewed together with the next ones, which are old too. */
  takeFacts(path: string): Promise<PathFacts | undefined> | undefined {
    const isOld = (one: string): boolean =>
      this.job.clock.monotonic() - (this.#facts.get(one)?.askedAt ?? Infinity) > freshMs;
    if (isOld(path))
      for (const one of new Set([path, ...this.#facts.keys()].filter(isOld).slice(0, fileMessagePaths))) this.#ask(one);
    const guessed = this.#facts.get(path);
    this.#facts.delete(path);
    return guessed?.facts;
  }

  /** Returns the reply to a guess. Later parts will ask ahead for a folder. */
  async findAttributes(path: string): Promise<FileReply | undefined> {
    if (this.part.find(path)?.entry?.kind === 'folder') this.job.profile.habits.addOutputFolder(path);
    return this.#attributes.get(path);
  }

  /** Call it for each path of the work that an item uses. */
  notePath(path: string): void {
    this.#learnHabit?.(path);
  }

  /** Call it for each extent that an item needs. A program that reads only the head of a large file must not cause all of it to travel. */
  noteExtent({ path, entry, extent }: WantedExtent, isInSequence: boolean): void {
    if (!this.#items.has(path) || (entry.bytes > fileMessageBytes && !(isInSequence && extent >= 3))) return;
    this.job.profile.habits.readsItems = true;
    void this.#prefetchInputs();
  }

  #listLikelyPaths(items: readonly string[]): string[] {
    const { settings, profile } = this.job;
    return (this.#likely ??= [
      ...new Set([...listAncestors(settings?.folder ?? '/'), ...profile.habits.foresee(items)]),
    ]);
  }

  #chooseGuesses(items: readonly string[]): Guesses {
    const [{ habits }, named] = [this.job.profile, new Set(items)];
    const unknown = this.#listLikelyPaths(items).filter((path) => this.part.find(path) === undefined);
    const paths = unknown.slice(0, fileMessagePaths);
    const inputs = habits.readsItems ? paths.filter((path) => named.has(path) && !this.job.inputs.has(path)) : [];
    return { paths, inputs, folders: [...habits.outputFolders] };
  }

  #foreseeFacts(paths: readonly string[]): void {
    for (const path of paths) if (this.part.find(path) === undefined && !this.#facts.has(path)) this.#ask(path);
  }

  #ask(path: string): void {
    this.#facts.set(path, {
      facts: this.job.batcher.ask(path).catch(() => undefined),
      askedAt: this.job.clock.monotonic(),
    });
  }

  async #prefetchInputs(): Promise<void> {
    if (this.#hasInputs) return;
    this.#hasInputs = true;
    const find = async (path: string) => [path, await (this.part.find(path) ?? this.#facts.get(path)?.facts)] as const;
    queueInputs(this.job, await Promise.all([...this.#items].map(find)), () => this.part.isOpen());
  }
}

/** Fetches the files that the items of a waiting part name, if earlier items have read theirs. */
export function prefetchInputs(job: CopyJob, items: readonly string[], signal: AbortSignal): void {
  if (!job.profile.habits.readsItems) return;
  const asking = items.slice(0, inputExtentsMax).map(async (path) => [path, await job.batcher.ask(path)] as const);
  Promise.all(asking).then(
    (inputs) => queueInputs(job, inputs, () => !signal.aborted),
    () => undefined,
  );
}

function queueInputs(
  job: CopyJob,
  inputs: readonly (readonly [string, Partial<PathFacts> | undefined])[],
  isWanted: () => boolean,
): void {
  const extents: WantedExtent[] = [];
  for (const [path, { zone, entry } = {}] of inputs)
    if ((zone === 'work' || zone === 'readable') && entry?.kind === 'file')
      extents.push(...listExtents({ path, entry }, 0, inputExtentsMax - extents.length));
  for (const { path } of extents) job.inputs.set(path, true);
  job.extents.prefetch(extents, { isSoftware: false, isWanted });
}
