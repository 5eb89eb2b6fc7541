import { Injectable } from '@nestjs/common';
import { type JobSpec, getJob, getMode } from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { NodesService } from '../cluster/nodes.service.js';
import { UserObjects } from '../objects/user-objects.js';
import { OwnersService } from '../shared/owners.service.js';
import type { CheckedSubmission } from './checked-submission.js';
import { checkObjects } from './input/open-jobs.service.js';
import { checkMode, checkResubmissionMode, checkVariableSource } from './workspace/job-modes.js';
import { describeLoopbackVariables } from './loopback-variables.js';
import { permitSubmission } from './permit-submission.js';
import { type EarlierJob, checkEarlierJob } from './resubmission-rules.js';
import { parseSubmission } from './submission.js';
import type { SubmitOptions } from './submit-options.js';

/** A submission that its caller may make, and that the cluster can run. Its code has not been read yet. */
export interface ValidatedSubmission {
  readonly submission: CheckedSubmission;
  /** For a resubmission: the ended job whose items the submission uses. */
  readonly earlier: EarlierJob | undefined;
  /** Notes for the user about the nodes that the job names, or on which it can run. */
  readonly placementNotes: readonly string[];
}

/** The first step of a submission: checks its fields, the rights of its caller, and the nodes, objects and jobs that it names. */
@Injectable()
export class SubmissionValidatorService {
  constructor(
    private readonly owners: OwnersService,
    private readonly nodes: NodesService,
    private readonly objects: UserObjects,
    private readonly store: StoreClient,
  ) {}

  /** Stores nothing. @throws Fault with a 4xx status and the reason; the faults of the store. */
  async validate(value: unknown, { archive, workspace, caller }: SubmitOptions): Promise<ValidatedSubmission> {
    const parsed = addWorkspace(parseSubmission(value, archive !== undefined), workspace);
    checkMode(parsed);
    const submission = await permitSubmission(parsed, caller, this.owners);
    const placementNotes = await this.checkNodes(submission);
    await checkObjects(this.objects.open(caller), listObjects(submission));
    const earlier = await this.readEarlierJob(submission);
    await this.checkEnvFrom(submission);
    return { submission, earlier, placementNotes };
  }

  /** Checks what is known only after the inspection of the code. @throws like {@link validate}. */
  async checkCode(submission: CheckedSubmission, { bundle }: Pick<JobSpec, 'bundle'>): Promise<void> {
    if (bundle?.layer !== undefined) await this.nodes.checkLayer(submission);
  }

  private async checkNodes(submission: CheckedSubmission): Promise<readonly string[]> {
    const notes = await this.nodes.checkPlacement(submission, submission.command?.once === true);
    await this.nodes.checkNeeds(submission);
    if (getMode(submission) !== 'sandbox') return notes;
    await this.nodes.checkFolders(submission);
    return [...notes, ...(await describeLoopbackVariables(submission, this.nodes))];
  }

  /** @throws Fault JOB_NOT_FOUND; the faults of {@link checkEarlierJob}. */
  private async readEarlierJob({ input, workspace, series }: CheckedSubmission): Promise<EarlierJob | undefined> {
    if (input === undefined || !('job' in input)) return undefined;
    const earlier = { ...(await this.store.readJob(input.job)), items: input.retry };
    checkResubmissionMode(earlier.record.spec, workspace?.id);
    checkEarlierJob(earlier, series);
    return earlier;
  }

  private async checkEnvFrom({ envFrom }: CheckedSubmission): Promise<void> {
    const source = envFrom && (await this.store.ask(getJob, { job: envFrom })).body.job;
    if (source) checkVariableSource(source.spec);
  }
}

function addWorkspace(submission: CheckedSubmission, id: string | undefined): CheckedSubmission {
  const { ownNodes, isUntrusted, staysLocal } = submission;
  return id === undefined ? submission : { ...submission, workspace: { id, ownNodes, isUntrusted, staysLocal } };
}

/** Returns the objects that a submission names, except for its input files. */
export function listObjects({ command, objects = [] }: CheckedSubmission): string[] {
  return command?.stdin === undefined ? objects : [...objects, command.stdin];
}
