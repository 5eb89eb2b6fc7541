import {
  type CheckedSubmission,
  type InputBlocks,
  InputStorerService,
  type NewJob,
  SandboxRules,
  type SubmissionFacts,
  type SubmissionRules,
  checkHasWork,
} from '@das/app-job-splitter/extension';
import { type JobRecord, type JobSpec, type Submission, type TokenScope, hasScope } from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { SeriesPlannerService, canCompareItems } from '../series/series-planner.service.js';
import { permitHostPrograms } from './host-programs.js';
import { checkSupport } from './refusals.js';

/** The steps in which the submission of a workspace job differs from that of a sandbox job (ADR 25). */
@Injectable()
export class WorkspaceRules implements SubmissionRules {
  constructor(
    private readonly sandbox: SandboxRules,
    private readonly planner: SeriesPlannerService,
    private readonly storer: InputStorerService,
  ) {}

  validate(submission: CheckedSubmission, id: string): CheckedSubmission {
    checkSupport(submission);
    const { ownNodes, isUntrusted, staysLocal } = submission;
    const workspace = { id, ownNodes, isUntrusted, staysLocal };
    return { ...submission, workspace };
  }

  /** Each call of a client has a new workspace, also if it repeats the key of its user. */
  identify(submission: CheckedSubmission): CheckedSubmission {
    const { workspace, workspaceName } = submission;
    return { ...submission, workspace: { ...workspace, id: workspaceName ?? workspace!.id } };
  }

  listComparedJobs({ series }: CheckedSubmission, earlier: JobSpec): readonly string[] | undefined {
    return canCompareItems(earlier) ? series?.jobs.map(({ job }) => job) : undefined;
  }

  completeSpec(spec: JobSpec, { submission, caller, earlier }: SubmissionFacts): JobSpec {
    // The language of a bundle is known only now.
    checkSupport(submission);
    const { workspace, series, ownNodes, isUntrusted, staysLocal } = submission;
    const hasLostFiles = series?.jobs.some(({ job, unflushed }) => job === earlier?.record.spec.job && unflushed);
    if (earlier !== undefined && hasLostFiles !== true) checkHasWork(earlier);
    const { hostPrograms, notes } = permitHostPrograms(submission.hostPrograms, spec.language, caller);
    const mayRunRemotely = isUntrusted !== true && mayUseHosts(submission, caller.scopes);
    // A failed item has possibly used the network or changed the files of its submitter, and a loop would not repeat it either.
    const retries = submission.retries ?? 0;
    return {
      ...spec,
      options: { ...spec.options, retries },
      workspace: { id: workspace!.id, ownNodes, isUntrusted, staysLocal, hostPrograms, mayRunRemotely },
      notes: [...notes, ...(spec.notes ?? [])],
    };
  }

  store(
    job: NewJob,
    blocks: InputBlocks | undefined,
    { submission: { series }, caller }: SubmissionFacts,
  ): Promise<JobRecord> {
    if (series === undefined) return this.sandbox.store(job, blocks);
    return this.planner.submit({ job, blocks, series, caller }, (...planned) => this.storer.store(...planned));
  }
}

/** A remote worker has the network of its machine, and its folders of `read` and `write`. */
const mayUseHosts = ({ read, write }: Submission, scopes: readonly TokenScope[]): boolean =>
  hasScope(scopes, 'network') && ((read ?? write) === undefined || hasScope(scopes, 'folders'));
