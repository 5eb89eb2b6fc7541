import { includeFile } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import { contains, shortenPath } from '../core/path-names.js';
import { type AllowedPlace, type NeededPath, isLegible } from '../core/remote/needed-paths.js';
import { saveAnswer } from '../machine/saved-includes.js';
import type { Inspector } from './inspector.js';
import type { JobRules } from './job-rules.js';
import { withWalker } from './walker.js';

/** Asks whether the machines of a job may read a place. */
export interface AccessQuestion extends Pick<NeededPath, 'node' | 'place'> {
  /** Set for a folder: "always" holds only for this project. */
  readonly project?: string | undefined;
}

/** `withdrawn`: the job needs neither the place nor a hint any longer. */
export type AccessAnswer = 'job' | 'always' | 'no' | 'withdrawn';

/** The person who has submitted a job, as the process of its file service reaches them. */
export interface Submitter {
  readonly showHint: (needed: NeededPath) => void;
  /** Omitted without a terminal. It must resolve in a limited time. */
  readonly ask?: ((question: AccessQuestion) => Promise<AccessAnswer>) | undefined;
}

export interface QuestionContext {
  readonly inspector: Inspector;
  readonly rules: JobRules;
  readonly submitter: Submitter | undefined;
  /** The home that has the include file. */
  readonly home: string;
  readonly note: (message: string) => void;
}

/** After more questions, a person would agree without reading. */
const questionsMax = 5;

/** Asks the submitter about one private place at a time, and stores the answers (ADR 139). */
export class AccessQuestions {
  /** The nodes that pause until the open question ends. */
  readonly #paused = new Set<string>();
  #questionsLeft = questionsMax;

  constructor(private readonly context: QuestionContext) {}

  isPaused(node: string): boolean {
    return this.#paused.has(node);
  }

  /**
   * Pauses a node that has read `path`, and asks unless a question is open. No queue is needed, because the node will read the path again.
   * Returns false if no answer can open the path.
   * @throws file system errors.
   */
  tryAsk(needed: NeededPath, path: string, onDenied: () => void): boolean {
    const ask = this.context.submitter?.ask;
    const place = ask && this.#questionsLeft > 0 ? this.#findPlace(needed, path) : undefined;
    if (ask === undefined || place === undefined) return false;
    const isOpen = this.#paused.size > 0;
    this.#paused.add(needed.node);
    if (!isOpen) void this.#ask(ask, needed, place).then((answer) => answer === 'no' && onDenied());
    return true;
  }

  /** The rules themselves decide whether the answer would open the path, so no question can concern a secret. */
  #findPlace({ path, place, isWritten }: NeededPath, read: string): AllowedPlace | undefined {
    const { inspector, rules } = this.context;
    if (path === undefined || isWritten || !isLegible(place)) return undefined;
    if ([...rules.places.home].some((home) => contains(path, home))) return undefined;
    return withWalker((walker) => {
      const role = walker.find(path).stats?.isDirectory() === true ? 'allowedFolder' : 'allowedFile';
      const { zone } = inspector.look(walker, read, true, { ...rules.places, [role]: new Set([path]) });
      return zone === 'private' ? undefined : { role, path };
    });
  }

  /** Never rejects. */
  async #ask(ask: NonNullable<Submitter['ask']>, needed: NeededPath, place: AllowedPlace): Promise<AccessAnswer> {
    const { rules, home, note } = this.context;
    const project = place.role === 'allowedFolder' ? shortenPath(rules.project, home) : undefined;
    try {
      const answer = await ask({ node: needed.node, place: needed.place, project });
      const isAllowed = answer === 'job' || answer === 'always';
      // A node must not vary its request until the person gives in.
      this.#questionsLeft = isAllowed ? this.#questionsLeft - 1 : 0;
      if (isAllowed) this.#allow(needed, place);
      if (answer === 'always') this.#save(place);
      return answer;
    } catch (error) {
      this.#questionsLeft = 0;
      note(`the question about ${needed.place} has failed: ${getErrorMessage(error)}`);
      return 'no';
    } finally {
      this.#paused.clear();
    }
  }

  #allow(needed: NeededPath, place: AllowedPlace): void {
    const { rules } = this.context;
    rules.allow(place);
    rules.grants.append('includes', [{ ...needed, isAllowed: true } satisfies NeededPath]);
  }

  #save(place: AllowedPlace): void {
    const { rules, home, note } = this.context;
    try {
      saveAnswer(home, place, rules.project);
    } catch (error) {
      note(
        `your answer holds only for this job, because ~/${includeFile} cannot be written: ${getErrorMessage(error)}`,
      );
    }
  }
}
