import { isUtf8 } from 'node:buffer';
import { Controller, Inject, Res } from '@nestjs/common';
import { Fault, type RequestOf, type Submitted, api, createFieldFault, extensionHeaders, limits } from '@das/contracts';
import type { Clock, JobId } from '@das/kernel';
import { CLOCK } from '@das/platform';
import type { Request, Response } from 'express';
import { parseJson, readBytes } from '../body/body.js';
import { OutcomesService, toLines } from '../jobs/results/outcomes.service.js';
import { toJobView } from '../jobs/view.js';
import { Serves } from '../operations/serves.js';
import { getCaller } from '../shared/caller.js';
import { ProblemsService } from '../jobs/problems.service.js';
import { sendLines } from '../shared/streaming.js';
import { jsonBodyBytesMax } from './parse-submission.js';
import { SubmitterService } from './submitter.service.js';

const fewerJobs = { hint: 'send fewer jobs in one request; this request has created no job' };

/** The headers of `POST /v1/jobs` that describe one job, each with what to do instead. */
const jobHeaderHints = {
  'Idempotency-Key': 'give each line its own key, in the field idempotencyKey',
  ...Object.fromEntries(Object.keys(extensionHeaders).map((name) => [name, 'submit each such job with POST /v1/jobs'])),
};

/** Creates many jobs with one request. They pass each step at the same time, so they share the lookups and the transaction. */
@Controller()
export class SubmitBatchController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly submitter: SubmitterService,
    private readonly outcomes: OutcomesService,
    private readonly problems: ProblemsService,
  ) {}

  @Serves(api.submitJobs)
  async submit({ waitMs }: RequestOf<typeof api.submitJobs>, @Res() response: Response): Promise<void> {
    const request = response.req;
    refuseJobHeaders(request);
    const lines = splitBody(await readBytes(request, this.clock, jsonBodyBytesMax, fewerJobs));
    await sendLines(response, this.submitAll(lines, waitMs, request), {});
  }

  private async *submitAll(lines: string[], waitMs: number, request: Request): AsyncGenerator<Uint8Array, void> {
    const ids = lines.map(() => this.submitter.createJobId());
    // A short job may end before this node learns that it was created.
    using ends = this.outcomes.expect(waitMs > 0 ? ids : []);
    const submitted = await Promise.all(lines.map((line, at) => this.submitLine(line, ids[at]!, request)));
    yield toLines(submitted);
    const created = new Set(ids.filter((id, at) => submitted[at]?.job?.id === id));
    if (waitMs > 0) yield* this.outcomes.toPages(ends.follow(created, waitMs));
  }

  private async submitLine(line: string, job: JobId, request: Request): Promise<Submitted> {
    try {
      const { idempotencyKey, traceparent, ...submission } = parseLine(line);
      const key = requireText('idempotencyKey', idempotencyKey);
      const trace = requireText('traceparent', traceparent) ?? request.get('traceparent');
      const options = { job, caller: getCaller(request), key, traceparent: trace };
      return { job: toJobView(await this.submitter.submit(submission, options), undefined) };
    } catch (thrown) {
      return { problem: this.problems.describe(thrown, request) };
    }
  }
}

/** If such a header were ignored, a repeated request would double its jobs, or they would run in a sandbox. @throws Fault REQUEST_INVALID. */
function refuseJobHeaders(request: Request): void {
  for (const [field, hint] of Object.entries(jobHeaderHints))
    if (request.get(field) !== undefined)
      throw new Fault('REQUEST_INVALID', `the header ${field} applies only to a single job`, { field, hint });
}

/** Returns the lines that are not empty. @throws Fault REQUEST_INVALID. */
function splitBody(bytes: Buffer): string[] {
  const expected = `1 to ${limits.batchJobsMax} submissions, each as JSON on one line, in UTF-8`;
  if (!isUtf8(bytes)) throw new Fault('REQUEST_INVALID', 'the body is not UTF-8', { expected });
  const lines = new TextDecoder().decode(bytes).match(/\S[^\n]*/g) ?? [];
  if (lines.length > 0 && lines.length <= limits.batchJobsMax) return lines;
  throw new Fault('REQUEST_INVALID', `the body has ${lines.length} lines`, {
    expected,
    ...(lines.length > 0 && fewerJobs),
  });
}

function parseLine(line: string): Record<string, unknown> {
  const value = parseJson(line, 'the line');
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Record<string, unknown>;
  throw new Fault('REQUEST_INVALID', 'the line is not a JSON object', {
    hint: 'write each submission on its own line, without an array around them',
  });
}

function requireText(field: string, value: unknown): string | undefined {
  if (value === undefined || typeof value === 'string') return value;
  throw createFieldFault(field, 'it is not a string');
}
