/* Builds the `JobSpec`, which is all that the leader and the executors know about a job. */
import { type JobSpec, hasScope, isSandboxed, maySelectLocale } from '@das/contracts';
import type { FieldUse } from '@das/contracts/parallel';
import { formatExactJson, hasExactNumber, toPlainJson } from '@das/input';
import type { NodeId } from '@das/kernel';
import type { Caller } from '../shared/caller.js';
import type { CheckedSubmission } from './checked-submission.js';
import type { InspectedCode } from './code/code-inspector.service.js';
import { createJobName } from './command.js';
import { resolveFields, selectFieldUses } from './input/fields.js';
import { describeLateVariables } from './job-variables.service.js';
import { explainJobs, jobsAnnotations } from './nodes/explain-jobs.js';
import type { Offer } from './nodes/node-checks.js';
import { completeParams } from './params.js';
import { type JobPlan, getDefaultBuckets, planJob } from './plan-job.js';
import type { EarlierJob } from './resubmission-rules.js';
import type { SubmitOptions } from './submit-options.js';
import { listTypeNotes } from './type-notes.js';
import { checkSharing } from './worker-sharing.js';

/** The slots that a reducing job is planned for if the cluster reports none. */
const assumedSlots = 4;

/** A job whose code has been inspected, and whose input has not been read yet. */
export interface JobDraft {
  readonly submission: CheckedSubmission;
  readonly inspected: InspectedCode;
  /** For a resubmission: the ended job whose items the submission uses. */
  readonly earlier: EarlierJob | undefined;
  readonly offer: Offer;
  readonly plan: JobPlan;
  /** The given parameters with the defaults of the script. */
  readonly params: CheckedSubmission['params'];
  /** The names in braces in a command, which can be fields of the items. */
  readonly fieldUses: readonly FieldUse[];
}

/** Plans the steps of a job. @throws Fault with a 4xx status if code and options do not fit. */
export function createDraft(inspected: InspectedCode, earlier: EarlierJob | undefined, offer: Offer): JobDraft {
  const { withBundleDigest: submission, withLanguage, defined } = inspected;
  const params = completeParams(inspected.schema, withLanguage.params);
  const slots = offer.nodes.reduce((sum, node) => sum + node.slots, 0) || assumedSlots;
  const buckets = earlier?.record.spec.options.buckets ?? getDefaultBuckets(slots);
  const plan = planJob(withLanguage, defined, buckets, earlier?.record.spec);
  checkSharing({ ...submission, ...plan });
  const fieldUses = selectFieldUses(inspected.fieldUses, withLanguage.command);
  return { submission, inspected, earlier, offer, plan, params, fieldUses };
}

/**
 * `itemFields` are the fields of the first items, or undefined if there are no items. `contact` has received the submission.
 * @throws Fault with a 4xx status if a command needs a field that the items lack.
 */
export function buildSpec(
  draft: JobDraft,
  itemFields: string[] | undefined,
  { job, traceparent, caller }: SubmitOptions,
  contact: NodeId,
): JobSpec {
  const { submission, inspected, plan, params } = draft;
  const { code, command, name } = submission;
  const { fields, notes: fieldNotes } = resolveFields(draft.fieldUses, itemFields);
  return {
    job,
    name: name ?? createJobName(code),
    owner: caller.user,
    feederToken: plan.input.kind === 'blocks' && plan.input.open?.exclusive ? caller.tokenId : undefined,
    ...inspected.code,
    command,
    selectsLocale: selectsLocale(submission) || undefined,
    ...plan,
    params: toPlainJson(params),
    exactParams: hasExactNumber(params) ? formatExactJson(params) : undefined,
    mayExceedSlots: ownsCluster(caller) || undefined,
    isUnattended: submission.unattended || undefined,
    contact,
    traceparent,
    fields,
    ...listNotes(draft, fieldNotes, caller),
  };
}

function listNotes(
  { submission, inspected, offer }: JobDraft,
  fieldNotes: readonly string[],
  caller: Caller,
): Pick<JobSpec, 'notes' | 'annotations'> {
  const ofConcurrency = offer.awaitsHosts ? [] : explainJobs(submission, ownsCluster(caller), offer.nodes);
  const notes = [
    ...inspected.notes,
    ...describeLateVariables(inspected.withLanguage),
    ...fieldNotes,
    ...listTypeNotes(submission, inspected.schema),
    ...offer.notes,
    ...ofConcurrency,
  ];
  return { notes, ...(ofConcurrency.length > 0 && { annotations: jobsAnnotations }) };
}

/** A program or a script of the user can run anything. */
function selectsLocale(submission: CheckedSubmission): boolean {
  const { command, code, surroundings } = submission;
  if (command === undefined || (surroundings === undefined && isSandboxed(submission))) return false;
  const isOwn = command.run === 'file' || code.bundle !== undefined;
  return isOwn || maySelectLocale([code.text ?? '', ...(command.words ?? [])].join('\n'));
}

const ownsCluster = ({ scopes }: Caller): boolean => hasScope(scopes, 'admin');

/** Returns the number of items, unless they are uploaded or made by `split`. */
export function countItems({ input }: JobPlan): number | undefined {
  if (input.kind === 'range') return input.to - input.from;
  return input.kind === 'none' ? 0 : undefined;
}
