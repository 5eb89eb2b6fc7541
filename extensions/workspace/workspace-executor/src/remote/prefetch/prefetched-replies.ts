import { type FileReply, type PathFacts, fileMessagePaths } from '@das/contracts/file-protocol';
import type { RemoteJob } from '../remote-job.js';
import type { PrefetchPaths } from './prefetcher.js';

/** An older answer is renewed before its first use (ms). An item must see a file that another process has made while its part ran. */
const freshMs = 500;

export type BeginReply = Extract<FileReply, { answer: 'begin' }>;
export const noPrefetchPaths: PrefetchPaths = { paths: [], inputs: [], folders: [] };

interface EarlyFacts {
  readonly facts: Promise<PathFacts | undefined>;
  readonly askedAt: number;
}

/** The answers that a part has asked for before an item needed them. If such a request fails, the part asks again. */
export class PrefetchedReplies {
  readonly #facts = new Map<string, EarlyFacts>();
  readonly #attributes = new Map<string, Promise<FileReply | undefined>>();

  /** `findUsed` returns the facts that the part has used already. */
  constructor(
    private readonly job: Pick<RemoteJob, 'clock' | 'link' | 'batcher' | 'extents'>,
    private readonly findUsed: (path: string) => PathFacts | undefined,
  ) {}

  /** Lets the first request of the part carry as many questions as fit, and keeps the answers. */
  async askWithBegin(
    questions: PrefetchPaths,
    begin: (first: PrefetchPaths) => Promise<BeginReply>,
  ): Promise<BeginReply> {
    const paths = questions.paths.filter((path) => this.findUsed(path) === undefined).slice(0, fileMessagePaths);
    const wanted = new Set(questions.inputs);
    const askedAt = this.job.clock.monotonic();
    const begun = await begin({ paths, inputs: paths.filter((path) => wanted.has(path)), folders: questions.folders });
    const contents = new Map(begun.extents.map(({ path, content }) => [path, content]));
    for (const [at, path] of paths.slice(0, begun.facts.length).entries()) {
      const facts = begun.facts[at]!;
      const content = contents.get(path);
      this.#facts.set(path, { facts: Promise.resolve(facts), askedAt });
      if (facts.entry && content) this.job.extents.adopt({ path, entry: facts.entry, extent: 0 }, content);
    }
    for (const path of begun.plainFolders)
      this.#attributes.set(path, Promise.resolve({ answer: 'attributes', attributes: [] }));
    return begun;
  }

  /** Asks in one round trip for the facts and the attributes that have no answer yet. */
  ask({ paths = [], folders = [] }: Partial<PrefetchPaths>): void {
    for (const path of paths) if (this.findUsed(path) === undefined && !this.#facts.has(path)) this.#askFacts(path);
    for (const path of folders.filter((one) => !this.#attributes.has(one)))
      this.#attributes.set(
        path,
        this.job.link.ask({ ask: 'attributes', path }).catch(() => undefined),
      );
  }

  /** Returns the facts of a path, which may be old. They must not reach an item. */
  async peekFacts(path: string): Promise<PathFacts | undefined> {
    return this.findUsed(path) ?? this.#facts.get(path)?.facts;
  }

  /** Returns undefined unless the path was asked for. An old answer is renewed together with the next ones, which are old too. */
  takeFacts(path: string): Promise<PathFacts | undefined> | undefined {
    const isOld = (one: string): boolean =>
      this.job.clock.monotonic() - (this.#facts.get(one)?.askedAt ?? Infinity) > freshMs;
    const renewed = isOld(path) ? [path, ...this.#facts.keys()].filter(isOld).slice(0, fileMessagePaths) : [];
    for (const one of new Set(renewed)) this.#askFacts(one);
    const early = this.#facts.get(path);
    this.#facts.delete(path);
    return early?.facts;
  }

  async findAttributes(path: string): Promise<FileReply | undefined> {
    return this.#attributes.get(path);
  }

  #askFacts(path: string): void {
    const facts = this.job.batcher.ask(path).catch(() => undefined);
    this.#facts.set(path, { facts, askedAt: this.job.clock.monotonic() });
  }
}
