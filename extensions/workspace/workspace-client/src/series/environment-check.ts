/* `das retry` and `--resume` compare their environment with that of the earlier jobs, before any item starts (ADR 26). */
import { type SeriesJob, differenceCharsMax } from '@das/contracts';
import { runsItems } from '@das/contracts/parallel';
import {
  type Continuation,
  type Difference,
  type WorkspaceManifest,
  compareEnvironments,
  isNotedVariable,
  isSessionVariable,
  listEditedModules,
  listNamedVariables,
  toFunctionName,
} from '@das/local-workspaces';
import { UsageError } from '@das/kernel';
import type { JoblogStart } from './log-stamp.js';
import type { FoundMember, MemberContext } from './members.js';
import type { RecordedJob } from './other-series.js';

/** What a series must know of a job that is ready to be submitted. */
export interface SeriesDraft {
  readonly spec: Readonly<Record<string, unknown>>;
  readonly retryOf?: string;
  /** Undefined for a resubmission that runs the stored code. */
  readonly program?: unknown;
  readonly joblog?: JoblogStart | undefined;
  /** Closes an input that can be read only once. Undefined for other inputs. */
  readonly close?: (() => void) | undefined;
}

export interface CheckContext extends Pick<MemberContext, 'manifests' | 'note'> {
  /** `--yes`. */
  readonly acceptsChanges: boolean;
  /** Resolves with the answer of the person, or with undefined if there is no terminal. */
  readonly ask: (question: string) => Promise<string | undefined>;
}

const select = (all: readonly Difference[], severity: Difference['severity']): Difference[] =>
  all.filter((one) => one.severity === severity);
const joinTexts = (all: readonly Difference[]): string => all.map(({ text }) => text).join(', ');
const describe = (job: string, all: readonly Difference[]): string => `since job ${job}, ${joinTexts(all)}`;

/** The checks of one continuation. All methods throw UsageError, and file system errors. */
export class EnvironmentCheck {
  readonly #continuation: Continuation;
  /** As in GNU parallel, a job log lets the person change anything. But items that are commands can name any variable. */
  readonly #acceptsAll: boolean;
  /** The texts of the differences that the person has accepted on the terminal. */
  readonly #accepted = new Set<string>();

  /** The present digests of modules. Undefined for a command, which keeps its series after a correction. */
  readonly #modules: Map<string, string> | undefined;

  constructor(
    private readonly context: CheckContext,
    manifest: WorkspaceManifest,
    private readonly draft: SeriesDraft,
  ) {
    const namesAll = !runsItems(manifest.shellText ?? '', manifest.code.command?.values);
    this.#acceptsAll = context.acceptsChanges || (draft.joblog?.isResumed === true && namesAll);
    this.#modules = manifest.code.command === undefined ? new Map(Object.entries(manifest.modules ?? {})) : undefined;
    this.#continuation = {
      environment: context.manifests.describeEnvironment(manifest),
      named: listNamedVariables(manifest),
      granted: manifest.grants.variables,
      given: Object.keys(draft.spec['env'] ?? {}),
    };
  }

  /** Returns the modules of an earlier job's script that have another content now. */
  listEdits({ localRecord }: FoundMember): string[] {
    return this.#modules && localRecord ? listEditedModules(localRecord, this.#modules) : [];
  }

  /** Checks the job that is continued. */
  async checkJob(job: string, workspace: string): Promise<void> {
    const found = await this.#compare(workspace);
    if (found === undefined) return this.context.note(`job ${job} has no record of its variables to compare`);
    this.#refuseLost(job, found);
    await this.#confirm(job, found);
  }

  /**
   * Another value of a named variable begins another series, in which all items run. So `--resume` also checks the newest job with the
   * same text. A complete job counts too, because its inputs are as easily emptied.
   */
  async checkSameText(jobs: AsyncIterator<RecordedJob, void>, isNewSeries: boolean): Promise<void> {
    const newest = await jobs.next();
    if (newest.done === true) return;
    const { workspace, localRecord } = newest.value;
    const found = (await this.#compare(workspace)) ?? [];
    this.#refuseLost(localRecord.job, found);
    if (isNewSeries && localRecord.ending?.isComplete !== true) await this.#confirmNewSeries(localRecord.job, found);
  }

  /** Only the cluster knows which further jobs give results. So each job gets its difference, unless the person has accepted it. */
  async markJobs(jobs: readonly SeriesJob[], members: readonly FoundMember[]): Promise<SeriesJob[]> {
    const marked = [...jobs];
    for (const [at, member] of this.#acceptsAll ? [] : members.entries()) {
      const { workspace, localRecord } = member;
      const found = workspace === undefined ? [] : await this.#compare(workspace, localRecord?.environment);
      const open = (found ?? []).filter(({ severity, text }) => severity !== 'note' && !this.#accepted.has(text));
      open.push(...this.#compareModules(member));
      if (open.length > 0) marked[at] = { ...jobs[at]!, difference: shorten(joinTexts(open)) };
    }
    return marked;
  }

  /** The cluster reads no results of the job that a resubmission only refers to. So this checks whether it has any. */
  async checkModules(resubmitted: FoundMember, hasResults: () => Promise<boolean>): Promise<void> {
    const found = this.#acceptsAll ? [] : this.#compareModules(resubmitted);
    if (found.length === 0 || !(await hasResults())) return;
    throw new UsageError(`${describe(resubmitted.job, found.slice(0, 3))}. No item has started`, {
      hint: 'add --all to run all items with the new version; --yes keeps the results of the old one',
    });
  }

  /** A corrected script keeps the results on purpose. */
  #compareModules(member: FoundMember): Difference[] {
    const edited = this.draft.program === undefined ? this.listEdits(member) : [];
    return edited.map((path) => ({ text: `${path} has changed`, severity: 'question' }));
  }

  /** Returns undefined if the local record of the job was deleted meanwhile. @throws OlderManifestError. */
  async #compare(workspace: string, known?: Continuation['environment']): Promise<Difference[] | undefined> {
    const before = known ?? (await this.context.manifests.readEnvironment(workspace));
    return before && compareEnvironments(before, this.#continuation);
  }

  #refuseLost(job: string, found: readonly Difference[]): void {
    const lost = select(found, 'error');
    if (lost.length === 0) return;
    const { retryOf } = this.draft;
    const line = retryOf === undefined ? 'das run --resume …' : `das retry ${retryOf}`;
    const pronoun = lost.length === 1 ? 'it' : 'them';
    throw new UsageError(`${describe(job, lost)}. The command uses ${pronoun}, so no item has started`, {
      hint: `define ${pronoun} as before, and repeat your line: ${formatDefinitions(lost)} ${line}`,
    });
  }

  /** A loop over the values of a parameter needs no question. But the person has not chosen the values of a session. */
  async #confirmNewSeries(job: string, found: readonly Difference[]): Promise<void> {
    const named = found.flatMap(({ variable = '', text }): Difference[] => {
      const severity = isSessionVariable(variable) || isNotedVariable(variable) ? 'question' : 'note';
      return this.#continuation.named.has(variable) ? [{ text, severity }] : [];
    });
    await this.#confirm(job, named, ', so its finished items run again');
  }

  async #confirm(job: string, found: readonly Difference[], consequence = ''): Promise<void> {
    const asked = this.#acceptsAll ? [] : select(found, 'question');
    const noted = found.filter((one) => !asked.includes(one));
    if (noted.length > 0) this.context.note(describe(job, noted) + consequence);
    if (asked.length === 0) return;
    const message = describe(job, asked) + (consequence || ', so the results can differ');
    const answer = await this.context.ask(`${message}. Continue? [y/N] `);
    if (!/^y(es)?$/i.test(answer?.trim() ?? ''))
      throw new UsageError(`${message}. No item has started`, {
        hint: 'undo the change (for a variable: NAME=OLD_VALUE before your line), or add --yes to continue in spite of it',
      });
    for (const { text } of asked) this.#accepted.add(text);
  }
}

const shorten = (text: string): string =>
  text.length <= differenceCharsMax ? text : `${text.slice(0, differenceCharsMax - 1)}…`;

/** Returns the shell text that gives these functions and variables to the next command. */
function formatDefinitions(lost: readonly Difference[]): string {
  const names = lost.flatMap(({ variable }) => variable ?? []);
  const exports = names.flatMap((name) => toFunctionName(name) ?? []).map((name) => `export -f ${name};`);
  const assignments = names.filter((name) => toFunctionName(name) === undefined).map((name) => `${name}=…`);
  return [...exports, ...assignments].join(' ');
}
