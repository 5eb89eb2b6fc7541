import { Inject, Injectable } from '@nestjs/common';
import { type JobSpec, hasScope, maySelectLocale } from '@das/contracts';
import type { FieldUse } from '@das/contracts/parallel';
import { formatExactJson, hasExactNumber, toPlainJson } from '@das/input';
import type { NodeId } from '@das/kernel';
import { NODE_ID } from '@das/platform';
import type { Caller } from '../shared/caller.js';
import type { CheckedSubmission } from './checked-submission.js';
import { CodeInspectorService, type InspectedCode } from './code/code-inspector.service.js';
import { createJobName } from './command.js';
import { explainJobs, jobsAnnotations } from './explain-jobs.js';
import { permitHostPrograms } from './workspace/host-programs.js';
import { KeyedBody, parseKey } from './idempotency-key.js';
import { resolveFields, selectFieldUses } from './input/fields.js';
import type { NewJob } from './job-creator.service.js';
import { checkMode, mayRunRemotely } from './workspace/job-modes.js';
import { JobVariablesService, describeLateVariables } from './job-variables.service.js';
import { OfferedSlotsService } from './offered-slots.service.js';
import { completeParams } from './params.js';
import { toResubmission } from './resubmission-rules.js';
import { type ValidatedSubmission, listObjects } from './submission-validator.service.js';
import { type JobPlan, getDefaultBuckets, planJob } from './submission.js';
import type { SubmitOptions } from './submit-options.js';
import { listTypeNotes } from './type-notes.js';
import { checkSharing, deriveWorkerKey } from './worker-sharing.js';

/** The slots that a reducing job is planned for if the cluster reports none. */
const assumedSlots = 4;

/** A job whose code has been inspected, and whose input has not been read yet. */
export interface JobDraft extends ValidatedSubmission {
  readonly inspected: InspectedCode;
  readonly plan: JobPlan;
  /** The given parameters with the defaults of the script. */
  readonly params: CheckedSubmission['params'];
  readonly permitted: ReturnType<typeof permitHostPrograms>;
  /** The names in braces in a command, which can be fields of the items. */
  readonly fieldUses: readonly FieldUse[];
  readonly sealedEnv: JobSpec['sealedEnv'];
  /** The keyed hash of the values in `sealedEnv`. */
  readonly envDigest: string | undefined;
  readonly keyed: KeyedBody | undefined;
}

/** The second step of a submission: builds the `JobSpec`, which is all that the leader and the executors know about a job. */
@Injectable()
export class SpecBuilderService {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    private readonly inspector: CodeInspectorService,
    private readonly variables: JobVariablesService,
    private readonly slots: OfferedSlotsService,
  ) {}

  /** Has an executor inspect the code, and plans the steps of the job. @throws Fault with a 4xx status if code and options do not fit. */
  async createDraft(validated: ValidatedSubmission, { job, archive, caller, key }: SubmitOptions): Promise<JobDraft> {
    const withEnvValues = validated.submission;
    const { names, sealedEnv, digest } = await this.variables.seal(job, withEnvValues);
    const inspected = await this.inspector.inspect({ ...withEnvValues, env: names }, archive, caller);
    const { withBundleDigest, withLanguage, defined } = inspected;
    checkMode(withLanguage);
    const params = completeParams(inspected.schema, withLanguage.params);
    const earlierSpec = validated.earlier?.record.spec;
    const buckets = earlierSpec?.options.buckets ?? (defined.reduce ? await this.chooseBuckets(withLanguage) : 1);
    const plan = planJob(withLanguage, defined, buckets, earlierSpec);
    checkSharing({ ...plan, workspace: withLanguage.workspace });
    const permitted = permitHostPrograms(withLanguage.hostPrograms, withLanguage.code.language, caller);
    const fieldUses = selectFieldUses(inspected.fieldUses, withLanguage.command);
    const keyed = key === undefined ? undefined : new KeyedBody(parseKey(key), withBundleDigest, digest, caller.user);
    return {
      ...validated,
      submission: withBundleDigest,
      inspected,
      plan,
      params,
      permitted,
      fieldUses,
      sealedEnv,
      envDigest: digest,
      keyed,
    };
  }

  /**
   * Returns the job that can be stored. `itemFields` are the fields of the first items, or undefined if there are no items.
   * @throws Fault with a 4xx status if a command needs a field that the items lack, or if a resubmission does not fit its earlier job.
   */
  async completeDraft(draft: JobDraft, itemFields: string[] | undefined, options: SubmitOptions): Promise<NewJob> {
    const { submission, inspected, earlier, sealedEnv, keyed } = draft;
    const { fields, notes: fieldNotes } = resolveFields(draft.fieldUses, itemFields);
    const described = await this.listNotes(draft, fieldNotes, options.caller);
    const spec = { ...this.toSpec(draft, options), fields, sealedEnv, ...described };
    const own = { ...spec, workerKey: deriveWorkerKey(spec, draft.envDigest) };
    const retry = earlier && toResubmission(earlier, own, this.variables.haveEqualValues(earlier.record.spec, own));
    return {
      spec: retry === undefined ? own : { ...own, retry },
      codeText: inspected.code.bundle === undefined ? submission.code.text : '',
      objects: [...listObjects(submission), ...inspected.objects],
      keyed,
      items: earlier?.record.items ?? countItems(draft.plan),
    };
  }

  private async chooseBuckets(submission: CheckedSubmission): Promise<number> {
    const { nodes } = await this.slots.list(submission);
    return getDefaultBuckets(nodes.reduce((sum, { slots }) => sum + slots, 0) || assumedSlots);
  }

  private toSpec(draft: JobDraft, { job, traceparent, caller }: SubmitOptions): JobSpec {
    const { submission, inspected, plan, params, permitted } = draft;
    const { code, command, name, workspace } = submission;
    return {
      job,
      name: name ?? createJobName(code),
      owner: caller.user,
      feederToken: plan.input.kind === 'blocks' && plan.input.open?.exclusive ? caller.tokenId : undefined,
      ...inspected.code,
      command,
      selectsLocale: selectsLocale(submission) || undefined,
      ...plan,
      workspace: workspace && {
        ...workspace,
        hostPrograms: permitted.hostPrograms,
        mayRunRemotely: workspace.isUntrusted !== true && mayRunRemotely(submission, caller.scopes),
      },
      params: toPlainJson(params),
      exactParams: hasExactNumber(params) ? formatExactJson(params) : undefined,
      mayExceedSlots: ownsCluster(caller) || undefined,
      contact: this.node,
      traceparent,
    };
  }

  private async listNotes(
    draft: JobDraft,
    fieldNotes: readonly string[],
    caller: Caller,
  ): Promise<Pick<JobSpec, 'notes' | 'annotations'>> {
    const { submission, inspected, permitted, placementNotes } = draft;
    const ofConcurrency = await this.explainConcurrency(submission, caller);
    const notes = [
      ...inspected.notes,
      ...describeLateVariables(inspected.withLanguage),
      ...permitted.notes,
      ...fieldNotes,
      ...listTypeNotes(submission, inspected.schema),
      ...placementNotes,
      ...ofConcurrency,
    ];
    return { notes, ...(ofConcurrency.length > 0 && { annotations: jobsAnnotations }) };
  }

  private async explainConcurrency(submission: CheckedSubmission, caller: Caller): Promise<string[]> {
    if (submission.concurrency === undefined) return [];
    const { nodes, awaitsHosts } = await this.slots.list(submission);
    return awaitsHosts ? [] : explainJobs(submission, ownsCluster(caller), nodes);
  }
}

/** A program or a script of the user can run anything. */
function selectsLocale({ command, code, surroundings, workspace }: CheckedSubmission): boolean {
  if (command === undefined || (surroundings ?? workspace) === undefined) return false;
  const isOwn = command.run === 'file' || code.bundle !== undefined;
  return isOwn || maySelectLocale([code.text ?? '', ...(command.words ?? [])].join('\n'));
}

const ownsCluster = ({ scopes }: Caller): boolean => hasScope(scopes, 'admin');

function countItems({ input }: JobPlan): number | undefined {
  if (input.kind === 'range') return input.to - input.from;
  return input.kind === 'none' ? 0 : undefined;
}
