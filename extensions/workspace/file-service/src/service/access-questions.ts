import { formatList } from '@das/contracts';
import { includeFile } from '@das/contracts/file-protocol';
import { getErrorMessage, contains, shortenPath } from '@das/kernel';
import { type AllowedPlace, type NeededPath, isLegible, saveAnswer } from '@das/path-rules';
import type { Inspector } from './inspector.js';
import type { JobRules } from './job-rules.js';
import { withWalker } from './walker.js';

/** Asks whether the machines of a job may read a place. */
export interface ReadQuestion extends Pick<NeededPath, 'node' | 'place'> {
  /** Set for a folder: "always" holds only for this project. */
  readonly project?: string | undefined;
}

/** Asks whether items can run on a host without private entries of the project (ADR 30). */
export interface OmissionQuestion {
  readonly node: string;
  /** Relative to the working directory. */
  readonly omitted: readonly string[];
}

export type AccessQuestion = ReadQuestion | OmissionQuestion;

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

type Ask = NonNullable<Submitter['ask']>;

export const isAgreement = (answer: AccessAnswer): boolean => answer === 'job' || answer === 'always';

/** After more questions, a person would agree without reading. */
const questionsMax = 5;

/** Asks the submitter about one private place at a time, and stores the answers (ADR 29). */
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

  /** Pauses a node, and asks unless a question is open. Returns false if no person can be asked. */
  tryAskOmission(question: OmissionQuestion, onAnswer: (answer: AccessAnswer) => void): boolean {
    const ask = this.context.submitter?.ask;
    if (ask === undefined || this.#questionsLeft <= 0 || !question.omitted.every(isLegible)) return false;
    const isOpen = this.#paused.size > 0;
    this.#paused.add(question.node);
    if (!isOpen) void this.#putQuestion(ask, question, formatList(question.omitted), onAnswer);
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
  #ask(ask: Ask, needed: NeededPath, place: AllowedPlace): Promise<AccessAnswer> {
    const { rules, home } = this.context;
    const project = place.role === 'allowedFolder' ? shortenPath(rules.project, home) : undefined;
    return this.#putQuestion(ask, { node: needed.node, place: needed.place, project }, needed.place, (answer) => {
      if (isAgreement(answer)) this.#allow(needed, place);
      if (answer === 'always') this.#save(place);
    });
  }

  /** The nodes continue only after `apply` has returned. Never rejects. */
  async #putQuestion(
    ask: Ask,
    question: AccessQuestion,
    subject: string,
    apply: (answer: AccessAnswer) => void,
  ): Promise<AccessAnswer> {
    try {
      const answer = await ask(question);
      // A node must not vary its request until the person gives in.
      this.#questionsLeft = isAgreement(answer) ? this.#questionsLeft - 1 : 0;
      apply(answer);
      return answer;
    } catch (error) {
      this.#questionsLeft = 0;
      this.context.note(`the question about ${subject} has failed: ${getErrorMessage(error)}`);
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
