import { type Assignment, Fault, type JobSpec } from '@das/contracts';
import { decodeResults } from '@das/executor-core';
import { type Clock, succeeds } from '@das/kernel';
import type { Env } from '@das/platform';
import { NodeIncompatibleError, type OwnInterpreter } from '@das/workers';
import {
  ClientWatch,
  type IntentFolder,
  type JournalFolder,
  type ProofFolder,
  Returns,
  findForgery,
} from '@das/remote-execution';
import type { Environments, JobEnvironment } from './environment.js';
import { type OwnContext, type OwnSettings, createOwnEnvironment, createVariables } from './own-environments.js';
import { type CheckedProof, type ProofChecker, createRefusal } from './proof-checker.js';

export interface WorkspacesContext extends OwnContext {
  readonly env: Env;
  readonly clock: Clock;
  readonly checker: Pick<ProofChecker, 'check'>;
  readonly proofs: ProofFolder;
}

/** Where the journals of a job are, as this node sees it. */
export interface JournalPlace {
  readonly folder: JournalFolder;
  readonly boot: string;
}

export interface JobPlace extends JournalPlace, CheckedProof {
  readonly intents: IntentFolder;
}

/** Runs jobs in place: in the folder of their submitter, with the submitter's variables and rights (ADR 82). */
export class Workspaces implements Environments {
  readonly #clients: ClientWatch;
  readonly #places = new WeakMap<CheckedProof, JobPlace>();

  constructor(private readonly context: WorkspacesContext) {
    this.#clients = new ClientWatch(context.proofs, context.clock);
  }

  async open(spec: JobSpec, assignment: Assignment): Promise<JobEnvironment> {
    const { node, note } = this.context;
    const checked = await this.#check(spec);
    if (checked.shares === 'files')
      await note(spec.job, `shares-${node}`, `${node} shares your files, but uses its own system programs and /tmp`);
    const own = await createOwnEnvironment(this.context, spec, this.#toSettings(checked));
    const recover = () => this.#recover(spec, assignment, checked).catch(refuseRecords);
    return { ...own, binding: { ...own.binding, sparesChildren: spec.command !== undefined }, recover };
  }

  /** The first attempt of a part reads no file, unless it can have begun as a copy. */
  async #recover({ workspace }: JobSpec, assignment: Assignment, { proof }: CheckedProof) {
    const returns = new Returns(proof, this.context.proofs);
    const mayFollowCopy = workspace?.mayCopy === true && (assignment.attempt > 1 || assignment.copy !== undefined);
    const returned = mayFollowCopy ? await returns.takeOver(assignment) : undefined;
    return returned && decodeResults(returned.results, returned.failure);
  }

  /** @throws NodeIncompatibleError if this node does not run the job in place. */
  async findJournals(spec: JobSpec): Promise<JobPlace> {
    const { proofs } = this.context;
    const checked = await this.#check(spec);
    const id = spec.workspace?.id ?? '';
    const place = this.#places.get(checked) ?? {
      ...checked,
      folder: proofs.getJournals(id),
      intents: proofs.getIntents(id),
    };
    this.#places.set(checked, place);
    return place;
  }

  async #check(spec: JobSpec): Promise<CheckedProof> {
    const checked = await this.context.checker.check(spec.workspace?.id ?? '');
    const forgery = findForgery(checked.proof, spec);
    if (forgery !== undefined)
      throw createRefusal(`the job differs from your submission in its ${forgery}`, 'Submit the job again');
    // A job runs only while its client wants it (ADR 121). The leader retries until the job is cancelled or paused.
    if ((await this.#clients.observe(checked.proof)) === 'present') return checked;
    throw new NodeIncompatibleError('CLIENT_ABSENT', 'it has no contact to the client of the job', '');
  }

  /** Returns whether this node has the account and the files of the submitter. */
  isOwn(workspace: string): Promise<boolean> {
    return succeeds(this.context.checker.check(workspace));
  }

  /** Returns what a worker needs to parse a script of the workspace. @throws NodeIncompatibleError. */
  async findParser(workspace: string): Promise<{ interpreter: OwnInterpreter; codeFolder: string | undefined }> {
    const settings = this.#toSettings(await this.context.checker.check(workspace));
    const { interpreter: path, folder, codeFolder } = settings;
    if (path === undefined) throw createRefusal('the job is a command, which has no interpreter');
    return { interpreter: { path, folder, variables: createVariables(settings) }, codeFolder };
  }

  #toSettings({ proof, shares }: CheckedProof): OwnSettings {
    const otherHost = shares === 'files' ? this.context.env : undefined;
    return { ...proof, secrets: proof.grants.variables, otherHost };
  }
}

function refuseRecords(error: unknown): never {
  if (error instanceof Fault) throw error;
  const { code = 'unknown error' } = error as NodeJS.ErrnoException;
  throw createRefusal(`it cannot use the records of the job (${code})`, 'Make room in ~/.local/state/das');
}
