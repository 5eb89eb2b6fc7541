import { createHash } from 'node:crypto';
import {
  type Assignment,
  type AttemptFinished,
  type JobSpec,
  type Language,
  assignParts,
  attemptFinished,
  jobDefaults,
  stopAttempts,
} from '@das/contracts';
import { type JobId, parseJobId, parseNodeId } from '@das/kernel';
import type { TypedServiceBus } from '@das/messaging';
import type { RunningService } from '@das/platform';
import { createTestFolder } from '@das/testing/folder';
import { EventRecorder } from './event-recorder.js';
import { FakeStore, type RecordedCommit } from './fake-store.js';
import { createAssignment, node, quietLog } from './fixtures.js';
import { connectFake, startExecutor } from './test-executor.js';

export interface PlaceScript {
  readonly language: Language;
  readonly filename: string;
  readonly text: string;
}

const leaderRef = { term: 1, leader: parseNodeId('stand-in'), writeSeq: 1 };
const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };

/** A real executor between a fake leader and a fake store. Its jobs have one item. */
export class PlaceBench {
  readonly store = new FakeStore();
  readonly finished = new EventRecorder<AttemptFinished>();
  readonly nodeLog = new EventRecorder<string>();
  leader!: TypedServiceBus;
  #storeBus!: TypedServiceBus;
  #running!: RunningService;
  #jobs = 0;
  readonly #assigned: JobId[] = [];
  #script!: PlaceScript;
  #key = '';

  async start(nats: Parameters<typeof startExecutor>[0], slots: number): Promise<void> {
    this.#storeBus = await connectFake(nats, 'results-store');
    await this.store.open(this.#storeBus);
    this.leader = await connectFake(nats, 'leader');
    await this.leader.subscribe(attemptFinished, (body) => this.finished.add(body));
    const log = { ...quietLog, info: (...line: unknown[]) => this.nodeLog.add(String(line.at(-1))) };
    this.#running = await startExecutor(nats, { DAS_HOME: createTestFolder(), DAS_SLOTS: String(slots) }, log);
  }

  async close(): Promise<void> {
    await this.#running.close();
    await Promise.all([this.leader.close(), this.#storeBus.close()]);
  }

  /** The next jobs run this script, with a new worker key. */
  use(script: PlaceScript): void {
    this.#script = script;
    this.#key = createHash('sha256').update(`${this.#jobs}`).digest('hex');
  }

  async assign(
    item: string,
    options: Partial<JobSpec['options']> = {},
    more: Partial<Assignment> = {},
  ): Promise<JobId> {
    const job = parseJobId(`job-${(this.#jobs += 1)}`);
    this.#assigned.push(job);
    const { text, ...script } = this.#script;
    const spec: JobSpec = {
      ...script,
      job,
      name: 'test',
      code: this.store.code(text),
      contact: node,
      functions,
      input: { kind: 'blocks' },
      params: {},
      workerKey: this.#key,
      options: { ...jobDefaults, itemsPerSlot: 5, shareWorkers: true, network: true, context: { job }, ...options },
      traceparent: `00-${String(this.#jobs).padStart(32, '0')}-b7ad6b7169203331-01`,
    };
    const place = { key: this.#key, perWorker: 5 };
    const assignments = [createAssignment({ job, lines: `"${item}"\n`, place, ...more })];
    await this.leader.request(assignParts, { leaderRef, spec, assignments }, { node });
    return job;
  }

  async stop(job: JobId, graceMs?: number): Promise<void> {
    await this.leader.request(stopAttempts, { leaderRef, attempts: [createAssignment({ job })], graceMs }, { node });
  }

  /** Frees the places, so that a test that has failed does not block the next one. */
  async stopAll(): Promise<void> {
    await Promise.all(this.#assigned.splice(0).map((job) => this.stop(job)));
  }

  waitForCommit(job: JobId): Promise<RecordedCommit> {
    return this.store.commits.first(({ attempt }) => attempt.job === job);
  }

  hasCommit(job: JobId): boolean {
    return this.store.commits.seen.some(({ attempt }) => attempt.job === job);
  }

  async waitForResult(job: JobId): Promise<Record<string, unknown>> {
    const { output, failures, fatal } = await this.waitForCommit(job);
    if (output.length === 0) throw new Error(JSON.stringify(fatal ?? failures));
    return JSON.parse(output.map(({ text }) => text).join('')) as Record<string, unknown>;
  }

  async run(item: string): Promise<Record<string, unknown>> {
    return this.waitForResult(await this.assign(item));
  }
}
