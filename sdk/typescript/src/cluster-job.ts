import {
  type ClusterClient,
  type CompletedItem,
  followCompleted,
  followJob,
  parseResult,
  readWithFailover,
  splitLines,
} from '@das/api-client';
import { type Failure, type JobEvent, type JobOutcome, type JobView, api } from '@das/contracts';
import { ItemError, JobError, WorkspaceError } from './errors.js';
import { type CodeFacts, explainFailure } from './hints.js';
import { followLogEvents, toLogLines } from './job-log.js';
import type { JobSource, TurnRequest } from './job-source.js';
import type { JobRequest, Launch, StartedJob } from './launcher.js';
import { type Envelope, isEnvelope, isPoolJob } from './pool/job-format.js';
import type { LogLine, Settled, StartTime } from './types.js';

/** The members of `Connection` that a job uses. That class returns jobs, so this file cannot import it. */
interface JobConnection extends ClusterClient {
  openEnvelope(envelope: Envelope, signal: AbortSignal): Promise<unknown>;
  submit(request: JobRequest, signal: AbortSignal): Promise<JobView>;
  waitInTurn(job: string, request: TurnRequest): Promise<JobOutcome | JobView>;
  launch(launch: Launch, signal: AbortSignal): Promise<StartedJob>;
  runDas(args: readonly string[], signal: AbortSignal): Promise<unknown>;
}

/** The requests for one job in the cluster. */
export class ClusterJob implements JobSource {
  #isPoolJob: boolean | undefined;

  constructor(
    private readonly connection: JobConnection,
    readonly id: string,
    readonly facts: CodeFacts = {},
    private readonly launch?: Launch,
  ) {
    this.#isPoolJob = facts.isPoolJob;
  }

  read(signal: AbortSignal): Promise<JobView> {
    return this.connection.call(api.getJob, { job: this.id }, { signal });
  }

  follow(onEvent: (event: JobEvent) => void, signal: AbortSignal): Promise<JobView> {
    return followJob(this.connection, this.id, onEvent, signal);
  }

  async followLog(onLog: (line: string) => void, signal: AbortSignal): Promise<void> {
    const body = readWithFailover(this.connection, api.getLogs, { job: this.id, follow: true }, { signal });
    for await (const line of splitLines(body)) onLog(line);
  }

  async *readLog(signal: AbortSignal): AsyncGenerator<LogLine, void> {
    const view = await this.read(signal);
    yield* toLogLines(followLogEvents(this.connection, this.id, signal), view);
  }

  cancel(signal: AbortSignal): Promise<JobView> {
    return this.connection.call(api.cancelJob, { job: this.id }, { signal });
  }

  /** A workspace job needs its background process, which only `das` can start. */
  async resume(signal: AbortSignal): Promise<JobView> {
    const { id: job, workspace, options } = await this.read(signal);
    if (workspace !== undefined && options !== undefined)
      return (await this.connection.runDas(['job', 'resume', job], signal)) as JobView;
    // A paused job keeps its concurrency. The job resumes when that value is set again.
    return this.connection.call(api.setJobOptions, { job, concurrency: options?.concurrency ?? null }, { signal });
  }

  reschedule({ delayMs, startAt }: StartTime, signal: AbortSignal): Promise<JobView> {
    const time = typeof startAt === 'object' ? startAt?.toISOString() : startAt;
    return this.connection.call(api.setJobOptions, { job: this.id, delayMs, startAt: time }, { signal });
  }

  /** The files and variables of a workspace job are no part of the stored job. Only its launch says which of them the code may have. */
  async retry(key: string | undefined, signal: AbortSignal): Promise<JobSource> {
    const { connection, facts, launch } = this;
    const { id, workspace, items } = await this.read(signal);
    if (workspace === undefined)
      return new ClusterJob(connection, (await connection.submit({ body: {}, key, retryOf: id }, signal)).id, facts);
    if (launch === undefined)
      throw new WorkspaceError(
        `only the handle that submit has returned knows the files and variables of job ${id}`,
        `run das retry ${id} in the folder of its submitter; any handle can retry a job with sandbox: true`,
      );
    const continues = { job: id, workspace, hasResults: items.committed > 0 };
    const started = await connection.launch({ ...launch, key, retryOf: id, continues }, signal);
    await started.finish();
    return new ClusterJob(connection, started.id, facts, launch);
  }

  /** Most jobs of a pool are small, and a program waits for many of them. */
  waitInTurn(request: TurnRequest): Promise<JobOutcome | JobView> {
    return this.facts.isPoolJob ? this.connection.waitInTurn(this.id, request) : request.follow();
  }

  /** Only the job of a pool has an outcome instead of a view. In its results, only a failure has the key `$error`. */
  async *readResults(ended: JobOutcome | JobView, signal: AbortSignal): AsyncGenerator<unknown, void> {
    const mayHaveFailed = !('items' in ended) || ended.items.failed > 0;
    const lines =
      ('items' in ended ? undefined : ended.result?.split('\n').slice(0, -1)) ??
      splitLines(readWithFailover(this.connection, api.getResults, { job: this.id }, { signal }));
    for await (const line of lines) yield await this.#parseResult(line, mayHaveFailed, signal);
  }

  async *readSettled(signal: AbortSignal): AsyncGenerator<Settled<unknown>, void> {
    for await (const line of followCompleted(this.connection, this.id, signal)) {
      if ('value' in line)
        yield { status: 'fulfilled', index: line.item, value: await this.#decode(line.value, signal) };
      else if ('error' in line) yield toSettled(line, line.item, this.facts);
      else if (line.end.state !== 'succeeded') throw createJobError(this, line.end.state, line.end.error);
    }
  }

  readOutput(stream: 'stdout' | 'stderr', signal: AbortSignal): AsyncIterable<Uint8Array> {
    return readWithFailover(this.connection, api.getOutput, { job: this.id, stream, follow: true }, { signal });
  }

  #parseResult(line: string, mayHaveFailed: boolean, signal: AbortSignal): Promise<unknown> {
    const value = parseResult(line);
    const failure = mayHaveFailed ? (value as { $error?: Failure } | null)?.$error : undefined;
    if (failure?.item !== undefined) throw new ItemError(failure.item, explainFailure(failure, this.facts));
    return this.#decode(value, signal);
  }

  /** A handle that was created from an ID must ask whether an object that looks like an envelope is one. */
  async #decode(value: unknown, signal: AbortSignal): Promise<unknown> {
    if (!isEnvelope(value)) return value;
    this.#isPoolJob ??= isPoolJob(await this.read(signal));
    return this.#isPoolJob ? this.connection.openEnvelope(value, signal) : value;
  }
}

/** Returns the error for a job that has not succeeded. */
export const createJobError = (
  { id, facts }: Pick<JobSource, 'id' | 'facts'>,
  state: JobError['state'],
  failure: Failure | undefined,
): JobError => new JobError(id, state, failure && explainFailure(failure, facts));

/** Converts a line of the results. `index` is the position of the item in the caller's input. */
export const toSettled = <Result>(line: CompletedItem, index: number, facts: CodeFacts): Settled<Result> =>
  'error' in line
    ? { status: 'rejected', index, reason: new ItemError(index, explainFailure(line.error, facts)) }
    : { status: 'fulfilled', index, value: line.value as Result };
