import { Inject, Injectable } from '@nestjs/common';
import { Metrics, Nodes } from '@das/api';
import {
  Fault,
  type Functions,
  type JobRecord,
  type JobSpec,
  clusterStatus,
  jobIdSchema,
  limits,
  noteLimits,
} from '@das/contracts';
import { ExactText, type InputFile, InputSummary, formatExactJson, hasExactNumber, toPlainJson } from '@das/input';
import type { JobId, NodeId, Clock } from '@das/kernel';
import { ObjectClient, createObjectNotFoundFault } from '@das/objects';
import { withSpan, NODE_ID, CLOCK, BUS, NEW_ID } from '@das/platform';
import { getTraceparent, type ServiceBus } from '@das/messaging';
import { StoreClient } from '@das/store-client';
import { type Block, BlockBuilder } from './input/block-builder.js';
import { createItemTooLargeFault } from './input/blocks.js';
import { createJobName, readsLines } from './command.js';
import { cutFiles, readFileItems } from './input/file-blocks.js';
import { cutInput } from './input/cut-input.js';
import { CodeBundles, type StoredBundle } from './code-bundles.js';
import { JobCreator } from './job-creator.js';
import { type EarlierJob, checkEarlierJob, toRetry } from './retry-rules.js';
import { Scripts, sha256Hex } from './scripts.js';
import { type ParamsSchema, completeParams } from './params.js';
import { KeyedBody, parseKey } from './submission-key.js';
import { type CheckedSubmission, type CheckedCode } from './checked-submission.js';
import { type JobPlan, getDefaultBuckets, parseSubmission, planJob } from './submission.js';
import { takeItems } from './input/take-items.js';
import { type InputBlocks, Uploads } from './input/uploads.js';

export interface SubmitOptions {
  /** ID from {@link Submitter.createJobId}. The caller creates the ID first, so that it can subscribe to the job before the job exists. */
  readonly job: JobId;
  /** The files of the input, if the submission has `input: {format}`. */
  readonly upload?: AsyncIterable<InputFile> | undefined;
  /** Description of the input files. It is filled while they are read. */
  readonly summary?: InputSummary | undefined;
  /** The code, if it is sent as an archive. */
  readonly archive?: Uint8Array | undefined;
  /** Trace context of the caller. The job's trace continues it. */
  readonly traceparent?: string | undefined;
  /** Idempotency-Key. The same submission with the same key returns the same job. */
  readonly key?: string | undefined;
}

/** The code of a job, as stored in its specification. */
type JobCode = Pick<JobSpec, 'language' | 'filename' | 'code' | 'bundle' | 'commandText'>;

/** A submission whose code is checked. */
interface InspectedCode {
  /** The submission as the client sent it, with the digest of its bundle. */
  readonly submission: CheckedSubmission;
  /** The submission with the detected language and entry. */
  readonly known: CheckedSubmission;
  readonly defined: Functions;
  readonly code: JobCode;
  /** The parameters that the script describes. */
  readonly schema: ParamsSchema | undefined;
  readonly notes: readonly string[];
}

/** W3C trace context. Invalid values are ignored, as the standard requires. */
const traceparentPattern = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$/;

/** Accepts jobs and retries from REST and NATS. Validates a submission before it creates the job. The store then notifies the leader. */
@Injectable()
export class Submitter {
  constructor(
    @Inject(NODE_ID) private readonly node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly scripts: Scripts,
    private readonly bundles: CodeBundles,
    private readonly store: StoreClient,
    private readonly creator: JobCreator,
    private readonly uploads: Uploads,
    private readonly nodes: Nodes,
    private readonly objects: ObjectClient,
    private readonly metrics: Metrics,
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
    const traceparent = traceparentPattern.test(options.traceparent ?? '') ? options.traceparent : undefined;
    const span = { traceparent, attributes: { 'das.job': options.job } };
    return withSpan('job.submit', span, async () => {
      const submission = parseSubmission(value, options.archive !== undefined);
      const skipped = await this.nodes.checkPlacement(submission.placement, submission.command?.once === true);
      await this.nodes.checkLimits(submission.limits, submission.placement);
      await this.checkObjects(listObjects(submission));
      const record = await this.accept(
        submission,
        { ...options, traceparent: getTraceparent() ?? traceparent },
        skipped,
      );
      if (record.spec.job === options.job) this.metrics.count('das_jobs_submitted_total');
      return record;
    });
  }

  /** Returns the functions that the code of a submission defines. If the code is an archive, stores it first. */
  private async inspect(given: CheckedSubmission, archive: Uint8Array | undefined): Promise<InspectedCode> {
    const bundle = await this.resolveBundle(given.code, archive);
    // Replace the code with the digest of its bundle. A client can then repeat the submission with only this digest, and gets the same job.
    const submission = bundle ? { ...given, code: toBundledCode(given.code, bundle.digest) } : given;
    const { functions: defined, entry, language, params: schema, notes = [] } = await this.scripts.inspect(submission);
    const known = { ...submission, code: { ...submission.code, language, filename: entry } };
    const code: JobCode = bundle
      ? {
          language,
          filename: entry,
          code: bundle.digest,
          bundle: { files: bundle.files, bytes: bundle.bytes },
          commandText: submission.command && submission.code.text,
        }
      : { language, filename: entry, code: sha256Hex(submission.code.text) };
    // The notes are about placeholders, and a command that runs once has none.
    return { submission, known, defined, code, schema, notes: submission.command?.once === true ? [] : notes };
  }

  private async accept(
    given: CheckedSubmission,
    options: SubmitOptions,
    skipped: readonly string[],
  ): Promise<JobRecord> {
    const earlier = await this.readEarlierJob(given);
    const { submission, known, defined, code, schema, notes } = await this.inspect(given, options.archive);
    const params = completeParams(schema, submission.params);
    const old = earlier?.record.spec;
    const buckets = old?.options.buckets ?? (defined.reduce ? await this.countBuckets() : 1);
    const plan = planJob(known, defined, buckets, old);
    const keyed = options.key === undefined ? undefined : new KeyedBody(parseKey(options.key), submission);
    const own = {
      ...this.toSpec({ ...submission, params }, code, plan, options),
      notes: limitNotes([...notes, ...skipped]),
    };
    const spec = earlier === undefined ? own : { ...own, retry: toRetry(earlier, own) };
    const codeText = code.bundle === undefined ? submission.code.text : '';
    const job = { spec, codeText, objects: listObjects(submission), keyed };
    if (plan.input.kind === 'blocks' && earlier === undefined) {
      const blocks = this.cutBlocks(submission, options);
      const { sample } = submission;
      return this.uploads.upload(job, sample === undefined ? blocks : takeItems(blocks, sample));
    }
    if (options.upload !== undefined)
      throw new Fault('INPUT_UNEXPECTED', 'the part `input` was sent, but the job does not take uploaded items', {
        field: 'input',
      });
    return this.creator.create(job, { items: earlier?.record.items ?? countItems(plan) });
  }

  /** Returns the ended job whose items the submission uses. @throws Fault JOB_NOT_FOUND; the faults of {@link checkEarlierJob}. */
  private async readEarlierJob({ input }: CheckedSubmission): Promise<EarlierJob | undefined> {
    if (input === undefined || !('job' in input)) return undefined;
    const earlier = { ...(await this.store.readJob(input.job)), items: input.retry };
    checkEarlierJob(earlier);
    return earlier;
  }

  /** @throws Fault OBJECT_NOT_FOUND if one of the objects is not stored. */
  private async checkObjects(wanted: readonly string[]): Promise<void> {
    const found = new Set((await this.objects.find(wanted)).map(({ sha256 }) => sha256));
    const missing = wanted.find((sha256) => !found.has(sha256));
    if (missing !== undefined) throw createObjectNotFoundFault(missing);
  }

  private cutBlocks(submission: CheckedSubmission, { upload, summary }: SubmitOptions): InputBlocks {
    const { input } = submission;
    if (input !== undefined && ('items' in input || 'files' in input)) {
      if (upload !== undefined)
        throw new Fault('INPUT_UNEXPECTED', 'the items were sent twice: in the submission and as the part `input`', {
          field: 'input',
        });
      return 'files' in input ? cutFiles([input.files], this.objects) : inlineBlocks(input.items);
    }
    if (upload === undefined || input === undefined || !('format' in input)) {
      throw new Fault('INPUT_MISSING', 'the part `input` is missing', {
        field: 'input',
        expected: 'a multipart request with the parts spec, code and input',
        hint: 'to send a few items inline, use {"input":{"items":[…]}}',
      });
    }
    if (input.format === 'files')
      return cutFiles(
        readFileItems(upload, summary ?? new InputSummary(), this.objects, this.clock),
        this.objects,
        submission.sample,
      );
    return cutInput(upload, {
      ...input,
      format: input.format,
      readsLines: readsLines(submission),
      summary: summary ?? new InputSummary(),
      clock: this.clock,
    });
  }

  private async resolveBundle(
    { bundle }: CheckedCode,
    archive: Uint8Array | undefined,
  ): Promise<StoredBundle | undefined> {
    if (archive !== undefined) return this.bundles.accept(archive);
    return bundle === undefined ? undefined : this.bundles.find(bundle);
  }

  private toSpec(
    submission: CheckedSubmission,
    stored: JobCode,
    plan: JobPlan,
    { job, traceparent }: SubmitOptions,
  ): JobSpec {
    const { code, command, name, params } = submission;
    return {
      job,
      name: name ?? createJobName(code),
      ...stored,
      command,
      ...plan,
      params: toPlainJson(params),
      exactParams: hasExactNumber(params) ? formatExactJson(params) : undefined,
      contact: this.node,
      traceparent,
    };
  }

  /** Returns the default number of buckets for the current number of slots. If the number of slots is unknown, assumes 4 slots. */
  private async countBuckets(): Promise<number> {
    try {
      const { body } = await this.bus.request(clusterStatus, {}, { timeoutMs: 500 });
      return getDefaultBuckets(body.nodes.reduce((sum, { slots }) => sum + slots, 0));
    } catch {
      return getDefaultBuckets(4);
    }
  }
}

/**
 * Replaces the submitted code with the digest of its bundle. The fields have a fixed order, because the digest of the submission depends on
 * the order.
 */
const toBundledCode = ({ language, filename, text, entry }: CheckedCode, bundle: string): CheckedCode => ({
  language,
  filename,
  text,
  bundle,
  ...(entry !== undefined && { entry }),
});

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

function* inlineBlocks(items: readonly unknown[]): Iterable<readonly Block[]> {
  const builder = new BlockBuilder();
  const encoder = new TextEncoder();
  for (const [number, item] of items.entries()) {
    const bytes = encoder.encode(item instanceof ExactText ? item.text : formatExactJson(item));
    if (bytes.length > limits.itemBytesMax) throw createItemTooLargeFault(`item ${number} of the input`);
    const complete = builder.add(bytes);
    if (complete.length > 0) yield complete;
  }
  yield builder.flush();
}

/** Returns the objects that a submission names, except for its input files. */
function listObjects({ command, objects = [] }: CheckedSubmission): string[] {
  return command?.stdin === undefined ? objects : [...objects, command.stdin];
}
