import { Inject, Injectable } from '@nestjs/common';
import {
  Fault,
  type FieldUse,
  type JobRecord,
  type JobSpec,
  type NodeChoice,
  clusterStatus,
  getHostSlots,
  getJob,
  getMode,
  jobIdSchema,
  limits,
  noteLimits,
  readItems,
  hasScope,
  isTraceparent,
} from '@das/contracts';
import { formatExactJson, hasExactNumber, toPlainJson } from '@das/input';
import type { JobId, NodeId, Clock } from '@das/kernel';
import { beginJobTrace, withSpan, NODE_ID, CLOCK, BUS, NEW_ID } from '@das/platform';
import { type ServiceBus, requestPages } from '@das/messaging';
import { StoreClient } from '@das/store-client';
import { NodesService } from '../cluster/nodes.service.js';
import { UserObjects } from '../objects/user-objects.js';
import type { Caller } from '../shared/caller.js';
import { MetricsService } from '../shared/metrics.service.js';
import { OwnersService } from '../shared/owners.service.js';
import { permitHostPrograms } from './host-programs.js';
import { checkMode, checkRetryMode, checkVariableSource } from './job-modes.js';
import { mayRunRemotely } from './submission-scopes.js';
import { createJobName } from './command.js';
import { checkObjects } from './input/open-jobs.service.js';
import { explainJobs } from './explain-jobs.js';
import { CodeInspectorService, type JobCode } from './code-inspector.service.js';
import { cutBlocks, takeItems, type UploadedInput } from './cut-blocks.js';
import { JobCreatorService, type NewJob } from './job-creator.service.js';
import { ReuserService } from './reuse/reuser.service.js';
import { SeriesPlannerService } from './series/series-planner.service.js';
import { JobVariablesService, describeLateVariables } from './job-variables.service.js';
import { type EarlierJob, checkEarlierJob, toRetry } from './retry-rules.js';
import { listTypeNotes } from './type-notes.js';
import { completeParams } from './params.js';
import { KeyedBody, parseKey } from './idempotency-key.js';
import type { CheckedSubmission } from './checked-submission.js';
import { type JobPlan, getDefaultBuckets, parseSubmission, planJob } from './submission.js';
import { listFields, peekItems, resolveFields, selectFieldUses } from './input/fields.js';
import { type InputBlocks, UploadsService } from './input/uploads.service.js';
import { permitSubmission } from './permit-submission.js';
import { WorkerPrewarmerService } from './worker-prewarmer.service.js';

export interface SubmitOptions extends UploadedInput {
  /** ID from {@link Submitter.createJobId}. The caller creates the ID first, so that it can subscribe to the job before the job exists. */
  readonly job: JobId;
  readonly caller: Caller;
  /** The code, if it is sent as an archive. */
  readonly archive?: Uint8Array | undefined;
  /** Trace context of the caller. The job's trace continues it. */
  readonly traceparent?: string | undefined;
  /** Idempotency-Key. The same submission with the same key returns the same job. */
  readonly key?: string | undefined;
  /** Hash of the workspace key that the client has presented. With it, the job is a workspace job. */
  readonly workspace?: string | undefined;
}

/** Accepts jobs and retries from REST and NATS. Validates a submission before it creates the job. The store then notifies the leader. */
@Injectable()
export class SubmitterService {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly inspector: CodeInspectorService,
    private readonly store: StoreClient,
    private readonly creator: JobCreatorService,
    private readonly variables: JobVariablesService,
    private readonly uploads: UploadsService,
    private readonly reuser: ReuserService,
    private readonly series: SeriesPlannerService,
    private readonly nodes: NodesService,
    private readonly objects: UserObjects,
    private readonly metrics: MetricsService,
    private readonly owners: OwnersService,
    private readonly prewarmer: WorkerPrewarmerService,
  ) {}

  /** Returns a new job ID: `j-` and ten random characters of `[a-z0-9]`. They contain about 50 random bits and are easy to read aloud. */
  createJobId(): JobId {
    let characters = '';
    while (characters.length < 10)
      characters += this.createId()
        .toLowerCase()
        .replaceAll(/[^a-z0-9]/g, '');
    return jobIdSchema.parse(`j-${characters.slice(0, 10)}`);
  }

  /**
   * Returns the new job, or the job that was submitted earlier with the same key.
   * @throws Fault with a 4xx status if the submission is rejected. No job runs then. After STORE_UNAVAILABLE or a similar fault, the client
   * can submit the job again.
   */
  submit(value: unknown, options: SubmitOptions): Promise<JobRecord> {
    // The W3C standard requires that an invalid value is ignored.
    const client = isTraceparent(options.traceparent) ? options.traceparent : undefined;
    const traceparent = beginJobTrace(options.job, client);
    const span = { traceparent, attributes: { 'das.job': options.job } };
    return withSpan('job.submit', span, async () => {
      const parsed = withWorkspace(parseSubmission(value, options.archive !== undefined), options.workspace);
      checkMode(parsed);
      const submission = await permitSubmission(parsed, options.caller, this.owners);
      const notes = await this.nodes.checkPlacement(submission, submission.command?.once === true);
      await this.nodes.checkLimits(submission);
      await this.nodes.checkOptions(submission);
      if (getMode(submission) === 'sandbox') await this.nodes.checkFolders(submission);
      await checkObjects(this.objects.open(options.caller), listObjects(submission));
      const record = await this.accept(submission, { ...options, traceparent }, notes);
      if (record.spec.job !== options.job) return record;
      this.metrics.count('das_jobs_submitted_total');
      const { job, code, retry, command } = record.spec;
      const action = command?.once === true ? 'command.run' : retry ? 'job.retry' : 'job.submit';
      // A workspace job always has the network.
      const access =
        getMode(record.spec) === 'sandbox'
          ? { network: submission.network === true }
          : { network: true, workspace: true };
      options.caller.audit({ action, object: job, detail: { code, ...access } });
      return record;
    });
  }

  private async accept(
    given: CheckedSubmission,
    options: SubmitOptions,
    earlierNotes: readonly string[],
  ): Promise<JobRecord> {
    const earlier = await this.readEarlierJob(given);
    await this.checkEnvFrom(given);
    const { names, sealedEnv, digest } = await this.variables.seal(options.job, given);
    const inspected = await this.inspector.inspect({ ...given, env: names }, options.archive, options.caller);
    const { submission, known, defined, code, schema, notes } = inspected;
    checkMode(known);
    const params = completeParams(schema, submission.params);
    const old = earlier?.record.spec;
    const buckets =
      old?.options.buckets ?? (defined.reduce ? getDefaultBuckets((await this.countSlots(given)) || 4) : 1);
    const plan = planJob(known, defined, buckets, old);
    const permitted = permitHostPrograms(given.hostPrograms, known.code.language, options.caller);
    const fieldUses = selectFieldUses(inspected.fieldUses, submission.command);
    const keyed =
      options.key === undefined
        ? undefined
        : new KeyedBody(parseKey(options.key), submission, digest, options.caller.user);
    const isNew = plan.input.kind === 'blocks' && plan.input.open === undefined && earlier === undefined;
    const cut = isNew
      ? cutBlocks(submission, { ...options, fieldUses }, this.objects.open(options.caller), this.clock)
      : undefined;
    const { blocks, fields } = await this.findFields(fieldUses, plan, cut, earlier);
    const used = resolveFields(fieldUses, fields);
    const own = {
      ...this.toSpec({ ...submission, params, hostPrograms: permitted.hostPrograms }, code, plan, options),
      fields: used.fields,
      sealedEnv,
      notes: [
        ...notes,
        ...describeLateVariables(known),
        ...permitted.notes,
        ...used.notes,
        ...listTypeNotes(submission, schema),
        ...earlierNotes,
        ...(await this.explainJobs(submission, options)),
      ],
    };
    const spec =
      earlier === undefined
        ? own
        : { ...own, retry: toRetry(earlier, own, this.variables.haveEqualValues(earlier.record.spec, own)) };
    const codeText = code.bundle === undefined ? submission.code.text : '';
    const objects = [...listObjects(submission), ...inspected.objects];
    const { sample, series } = submission;
    const job = { spec, codeText, objects, keyed, items: earlier?.record.items ?? countItems(plan) };
    const input = blocks && (sample === undefined ? blocks : takeItems(blocks, sample));
    if (input === undefined && options.upload !== undefined)
      throw new Fault('INPUT_UNEXPECTED', 'the part `input` was sent, but the job does not take uploaded items', {
        field: 'input',
      });
    if (plan.input.kind === 'split' || options.upload !== undefined) this.prewarmer.announce(spec);
    if (series === undefined) return this.create(await this.reuser.plan(job), input);
    return this.series.submit({ job, blocks: input, series, caller: options.caller }, (...planned) =>
      this.create(...planned),
    );
  }

  private create(planned: NewJob, blocks: InputBlocks | undefined): Promise<JobRecord> {
    const job = { ...planned, spec: { ...planned.spec, notes: limitNotes(planned.spec.notes ?? []) } };
    if (blocks === undefined && job.prepare === undefined) return this.creator.create(job, { items: job.items });
    return this.uploads.upload(job, blocks ?? []);
  }

  /** Returns the fields of the first items if a command can use them, and the blocks that replace `blocks`. Files have no fields. */
  private async findFields(
    uses: readonly FieldUse[],
    { input }: JobPlan,
    blocks: InputBlocks | undefined,
    earlier: EarlierJob | undefined,
  ): Promise<{ blocks: InputBlocks | undefined; fields: string[] | undefined }> {
    if (uses.length === 0 || input.kind !== 'blocks' || input.files === true) return { blocks, fields: [] };
    // An open job has no items yet. An item fails later if it lacks a field that the command requires.
    if (input.open !== undefined)
      return { blocks, fields: [...new Set(uses.flatMap(({ name, kind }) => (kind === 'required' ? name : [])))] };
    if (earlier === undefined) {
      const peeked = await peekItems(blocks ?? []);
      return { blocks: peeked.blocks, fields: listFields(peeked.first) };
    }
    const { spec, generation, items } = earlier.record;
    if (items === 0) return { blocks, fields: undefined };
    const request = { job: spec.job, generation, from: 0, to: Math.min(items, limits.blockItemsMax) };
    return { blocks, fields: listFields((await this.store.ask(readItems, request)).raw) };
  }

  /** Returns the ended job whose items the submission uses. @throws Fault JOB_NOT_FOUND; the faults of {@link checkEarlierJob}. */
  private async readEarlierJob({ input, workspace, series }: CheckedSubmission): Promise<EarlierJob | undefined> {
    if (input === undefined || !('job' in input)) return undefined;
    const earlier = { ...(await this.store.readJob(input.job)), items: input.retry };
    checkRetryMode(earlier.record.spec, workspace?.id);
    checkEarlierJob(earlier, series);
    return earlier;
  }

  private async checkEnvFrom({ envFrom }: CheckedSubmission): Promise<void> {
    const source = envFrom && (await this.store.ask(getJob, { job: envFrom })).body.job;
    if (source) checkVariableSource(source.spec);
  }

  private toSpec(
    submission: CheckedSubmission,
    stored: JobCode,
    plan: JobPlan,
    { job, traceparent, caller }: SubmitOptions,
  ): JobSpec {
    const { code, command, name, params, workspace, hostPrograms } = submission;
    return {
      job,
      name: name ?? createJobName(code),
      owner: caller.user,
      feederToken: plan.input.kind === 'blocks' && plan.input.open?.exclusive ? caller.tokenId : undefined,
      ...stored,
      command,
      ...plan,
      workspace: workspace && {
        ...workspace,
        hostPrograms,
        mayRunRemotely: workspace.isUntrusted !== true && mayRunRemotely(submission, caller.scopes),
      },
      params: toPlainJson(params),
      exactParams: hasExactNumber(params) ? formatExactJson(params) : undefined,
      mayExceedSlots: ownsCluster(caller) || undefined,
      contact: this.node,
      traceparent,
    };
  }

  private async explainJobs(submission: CheckedSubmission, { caller }: SubmitOptions): Promise<string[]> {
    if (submission.concurrency === undefined) return [];
    const { nodes, awaitsHosts } = await this.listNodes(submission);
    return awaitsHosts ? [] : explainJobs(submission, ownsCluster(caller), nodes);
  }

  private async countSlots(choice: NodeChoice): Promise<number> {
    return (await this.listNodes(choice)).nodes.reduce((sum, { slots }) => sum + slots, 0);
  }

  /** Returns the slots that each node offers to the job. The list is empty if the leader does not reply soon. */
  private async listNodes(choice: NodeChoice): Promise<{ nodes: { slots: number }[]; awaitsHosts: boolean }> {
    const [pages, { withheld, awaitsHosts }] = await Promise.all([
      requestPages(this.bus, clusterStatus, { timeoutMs: 500 }).catch(() => []),
      this.nodes.readReservations(choice),
    ]);
    const offered = pages.flatMap(({ nodes }) => nodes).filter(({ node }) => !withheld.has(node));
    return {
      nodes: offered.map(({ node, slots }) => ({ slots: Math.min(slots, getHostSlots(choice, node)) })),
      awaitsHosts,
    };
  }
}

const ownsCluster = ({ scopes }: SubmitOptions['caller']): boolean => hasScope(scopes, 'admin');

function withWorkspace(submission: CheckedSubmission, id: string | undefined): CheckedSubmission {
  const { ownNodes, isUntrusted } = submission;
  return id === undefined ? submission : { ...submission, workspace: { id, ownNodes, isUntrusted } };
}

/** Returns the notes within their limits. Returns undefined for an empty list. */
function limitNotes(notes: readonly string[]): string[] | undefined {
  const kept = noteLimits.count - 1;
  const shown =
    notes.length > noteLimits.count
      ? [...notes.slice(0, kept), `${notes.length - kept} more notes are omitted`]
      : notes;
  return notes.length === 0 ? undefined : shown.map((note) => note.slice(0, noteLimits.chars));
}

function countItems({ input }: JobPlan): number | undefined {
  if (input.kind === 'range') return input.to - input.from;
  return input.kind === 'none' ? 0 : undefined;
}

/** Returns the objects that a submission names, except for its input files. */
function listObjects({ command, objects = [] }: CheckedSubmission): string[] {
  return command?.stdin === undefined ? objects : [...objects, command.stdin];
}
