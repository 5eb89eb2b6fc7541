import type { JobSpec, Variables } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { Env } from '@das/platform';
import { type NodeLimits, type ProcessLimits, createThreadEnvironment, pythonHashSeed } from '@das/sandbox';
import type { OwnInterpreter } from '@das/workers';
import { combineVariables, findForgery, fitProcessLimits, readProcessSettings } from '@das/workspace';
import { SecretMask, noMask } from '../variables/secret-mask.js';
import type { Environments, JobEnvironment } from './environment.js';
import { type CheckedProof, type ProofChecker, createRefusal } from './proof-checker.js';

export interface WorkspacesContext {
  readonly node: NodeId;
  readonly env: Env;
  readonly limits: NodeLimits;
  readonly checker: Pick<ProofChecker, 'check'>;
  /** Adds a note to a job, once for each topic. */
  readonly note: (job: JobSpec['job'], topic: string, message: string) => Promise<void> | undefined;
}

/** Runs jobs in place: in the folder of their submitter, with the submitter's variables and rights (ADR 82). */
export class Workspaces implements Environments {
  readonly #ownLimits = readProcessSettings().limits;

  constructor(private readonly context: WorkspacesContext) {}

  async open(spec: JobSpec): Promise<JobEnvironment> {
    const checked = await this.context.checker.check(spec.workspace?.id ?? '');
    const { proof } = checked;
    const forgery = findForgery(proof, spec);
    if (forgery !== undefined)
      throw createRefusal(`the job differs from your submission in its ${forgery}`, 'Submit the job again');
    const variables = this.#combineVariables(checked, spec.options.cpus);
    const interpreter = toInterpreter(checked, variables);
    const { folder, codeFolder, modulePath, umask, grants } = proof;
    const { limits, lowered } = fitProcessLimits({ ...proof.limits, ...this.#limitFiles(spec) }, this.#ownLimits);
    await this.#noteDifferences(spec, checked, lowered);
    const secrets = grants.variables.flatMap((name) => variables[name] ?? []);
    return {
      binding: { isInPlace: true, interpreter },
      script: { umask, workspace: { folder, codeFolder, modulePath, ...(interpreter === undefined && { variables }) } },
      processLimits: limits,
      mask: secrets.length === 0 ? noMask : new SecretMask(secrets),
    };
  }

  /** Returns what a worker needs to parse a script of the workspace. @throws NodeIncompatibleError. */
  async findParser(workspace: string): Promise<{ interpreter: OwnInterpreter; codeFolder: string | undefined }> {
    const checked = await this.context.checker.check(workspace);
    const interpreter = toInterpreter(checked, this.#combineVariables(checked));
    if (interpreter === undefined) throw createRefusal('the job is a command, which has no interpreter');
    return { interpreter, codeFolder: checked.proof.codeFolder };
  }

  #combineVariables({ proof, shares }: CheckedProof, cpus = 1): Variables {
    return combineVariables({
      submitted: proof.variables,
      defaults: { ...createThreadEnvironment(cpus), ...(proof.code.command === undefined && pythonHashSeed) },
      otherHost: shares === 'files' ? this.context.env : undefined,
    });
  }

  /** The default of the node is the size of its own disk, which says nothing about the disks of the submitter. */
  #limitFiles({ options }: JobSpec): ProcessLimits {
    const { fileBytes, total } = this.context.limits;
    const bytes = options.limits?.fileBytes ?? (fileBytes < total.diskBytes ? fileBytes : undefined);
    return bytes === undefined ? {} : { FSIZE: [bytes, bytes] };
  }

  /** Waits for the notes, because a short job could otherwise end before its client has read them. */
  async #noteDifferences({ job }: JobSpec, { shares }: CheckedProof, lowered: readonly string[]): Promise<void> {
    const { node, note } = this.context;
    if (shares === 'files')
      await note(job, `shares-${node}`, `${node} shares your files, but uses its own system programs and /tmp`);
    if (lowered.length === 0) return;
    const names = lowered.map((name) => `RLIMIT_${name}`).join(', ');
    await note(
      job,
      `limits-${node}`,
      `${node} has lower limits than your shell (${names}); restart it with higher ones`,
    );
  }
}

const toInterpreter = ({ proof: { interpreter, folder } }: CheckedProof, variables: Variables) =>
  interpreter === undefined ? undefined : { path: interpreter, folder, variables };
