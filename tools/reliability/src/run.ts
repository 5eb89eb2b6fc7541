import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import { withTimeout } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { checkParts, checkResult } from './checks.js';
import { ClusterObserver, type ObservedLeader } from './cluster-observer.js';
import { type PerformedFault, type Recovery, computeLostWorkMs, measureRecoveries } from './recovery-times.js';
import { follow } from './result-follower.js';
import { Injector } from './fault-injector.js';
import { type ExpectedJob, type Shape, createExpectedJob } from './expected-job.js';
import { readLogsAround } from './logs.js';
import { type PlannedFault, describeFault } from './fault-plan.js';
import type { Leftovers, ReliabilityCluster, StageOptions } from './reliability-cluster.js';
import { clock, waitFor } from './waiting.js';

/** A job is considered stuck if it takes longer than its planned duration multiplied by this factor, plus {@link stuckMs}. */
const stuckFactor = 3;
const stuckMs = 60_000;
/** Maximum time from the end of the job until `das results --follow` has exited and all nodes agree on the leader (ms). */
const afterwardsMs = 30_000;
const pollMs = 500;
/** When this share of the items is committed, no more faults are started, because the job would end before their effects are visible. */
const lastFaultAt = 0.9;

export interface RunOptions extends StageOptions {
  readonly seconds: number;
  readonly shape: Shape;
  /** A number in [0, 1) that selects the contact node. The leader is never selected. */
  readonly contact: number;
  readonly plan: readonly PlannedFault[];
  readonly leftovers: Leftovers;
  readonly note: (line: string) => void;
  /** If true, the report of a successful run also contains the log lines that the nodes wrote shortly before and after each fault. */
  readonly logs?: boolean;
}

export interface RunReport {
  readonly shape: Shape;
  readonly wallMs: number;
  readonly faults: readonly PerformedFault[];
  readonly recoveries: readonly Recovery[];
  readonly lostWorkMs: number;
  readonly terms: number;
  /** Violated rules. Empty for a successful run. */
  readonly violations: readonly string[];
  /**
   * Log lines that the nodes wrote shortly before and after each fault. Empty for a successful run, unless {@link RunOptions.logs} is true.
   */
  readonly logs: readonly string[];
}

/** Runs one job on a cluster, performs the planned faults and checks the result. The cluster is stopped afterwards. */
export async function performRun(testCluster: ReliabilityCluster, options: RunOptions): Promise<RunReport> {
  const run = new Run(testCluster, options);
  await run.play();
  const remaining = await testCluster.stop(options.leftovers);
  run.violations.push(...remaining);
  const moments = [...run.faults.map(({ at }) => at), run.brokenAt ?? Number.NaN];
  const omitLogs = run.violations.length === 0 && options.logs !== true;
  const logs = omitLogs ? [] : await readLogsAround(testCluster.cluster.home, moments);
  return { ...run.createReport(), logs };
}

class Run {
  readonly faults: PerformedFault[] = [];
  readonly violations: string[] = [];
  /** Time at which the run was stopped because a process did not recover from a fault. */
  brokenAt: number | undefined;
  #wallMs = 0;
  #terms = 0;
  #lostWorkMs = 0;
  #recoveries: readonly Recovery[] = [];
  #job: JobView | undefined;
  readonly #expectedJob: ExpectedJob;
  readonly #observer: ClusterObserver;

  constructor(
    private readonly testCluster: ReliabilityCluster,
    private readonly options: RunOptions,
  ) {
    this.#expectedJob = createExpectedJob(options.shape, options.seconds, options.nodes * options.slots);
    this.#observer = new ClusterObserver(testCluster.cluster);
  }

  createReport(): Omit<RunReport, 'logs'> {
    return {
      shape: this.options.shape,
      wallMs: this.#wallMs,
      faults: this.faults,
      recoveries: this.#recoveries,
      lostWorkMs: this.#lostWorkMs,
      terms: this.#terms,
      violations: this.violations,
    };
  }

  async play(): Promise<void> {
    const { cluster, env } = this.testCluster;
    const before = await this.#observer.findLeader();
    const others = this.#listNodeNames().filter((name) => name !== before.leader);
    const contact = others[Math.floor(this.options.contact * others.length)]!;
    const job = await this.#observer.submit(contact, this.#expectedJob.submission);
    this.#job = job;
    const order = [...this.#listNodeNames().filter((name) => name !== contact), contact];
    const follower = follow(cluster, job.id, order, env);
    this.testCluster.addCleanup(() => follower.stop());
    try {
      const ended = this.#waitForEnd();
      await this.#performFaults(new Injector(cluster, this.#observer, contact, () => this.testCluster.isRemoved));
      if (!(await ended)) return;
      await this.#checkResults();
      const followed = await withTimeout(clock, afterwardsMs, follower.ended, () => undefined);
      if (followed === undefined) this.violations.push('`das results --follow` did not end');
      else if (followed.code !== 0)
        this.violations.push(`\`das results --follow\` exited with ${followed.code}: ${followed.said}`);
      else this.violations.push(...checkResult('`das results --follow`', this.#expectedJob.expected, followed.out));
      await this.#checkQuiet(before);
    } finally {
      follower.stop();
    }
  }

  #listNodeNames(): string[] {
    return this.testCluster.cluster.nodes.map(({ name }) => String(name));
  }

  async #waitForEnd(): Promise<boolean> {
    const withinMs = this.options.seconds * 1_000 * stuckFactor + stuckMs;
    const readJob = async (): Promise<JobView | undefined> => {
      const job = await this.#observer.readJob(this.#job!.id);
      this.#job = job;
      return job.finishedAt === undefined ? undefined : job;
    };
    const job = await waitFor(readJob, withinMs, pollMs);
    if (job?.state === 'succeeded') return true;
    const { state, items, openParts, failure } = this.#job!;
    const where = `${items.committed} of ${items.total} items, ${openParts} open parts`;
    if (job === undefined) this.violations.push(`stuck: the job is ${state} after ${withinMs / 1000} s (${where})`);
    else this.violations.push(`the job is ${state}: ${JSON.stringify(failure)} (${where})`);
    return false;
  }

  /** Performs the planned faults. Stops early if the job has almost ended or a process does not recover. */
  async #performFaults(injector: Injector): Promise<void> {
    const itemsMax = this.#expectedJob.items * lastFaultAt;
    for (const planned of this.options.plan) {
      await sleep(clock, planned.afterMs);
      if (this.testCluster.isRemoved) return;
      const { finishedAt, items, state } = this.#job!;
      if (finishedAt !== undefined || items.committed >= itemsMax || state === 'gathering') return;
      try {
        const fault = await injector.perform(planned);
        this.faults.push(fault);
        const took = `${((fault.healedAt - fault.at) / 1000).toFixed(1)} s`;
        const leader = fault.newLeaderMs === undefined ? '' : `; new leader after ${fault.newLeaderMs} ms`;
        this.options.note(`  ${fault.name} (${fault.hit}): recovered after ${took}${leader}`);
      } catch (thrown) {
        this.brokenAt = Date.now();
        this.violations.push(`${describeFault(planned)}: ${thrown instanceof Error ? thrown.message : String(thrown)}`);
        return;
      }
    }
  }

  async #checkResults(): Promise<void> {
    const { id, wallMs, finishedAt, generation } = this.#job!;
    const endedAt = Date.parse(finishedAt!);
    this.#wallMs = wallMs ?? 0;
    if (generation !== 1) this.violations.push(`the job was restarted: generation ${generation}`);
    const parts = await this.#observer.readParts(id);
    // The file is in the log folder, so it is kept together with the logs.
    await writeFile(join(this.testCluster.cluster.home, 'log', 'parts.json'), JSON.stringify(parts));
    this.violations.push(...checkParts(parts, this.#expectedJob.items));
    for (const node of this.#listNodeNames()) {
      const got = await this.#observer.readResults(node, id).catch((thrown: unknown) => String(thrown));
      this.violations.push(...checkResult(`results of ${node}`, this.#expectedJob.expected, got));
    }
    this.#recoveries = measureRecoveries(this.faults, parts, endedAt);
    const { slots } = this.options;
    this.#lostWorkMs = computeLostWorkMs(this.faults, parts, { nodes: this.#listNodeNames(), slots, endedAt });
  }

  /**
   * After the last fault, checks that all nodes see each other as alive and agree on the leader, and that there are no orphaned processes.
   */
  async #checkQuiet(before: ObservedLeader): Promise<void> {
    const names = this.#listNodeNames();
    let last = '';
    const findAgreement = async (): Promise<ObservedLeader | undefined> => {
      const seen = await Promise.all(names.map((name) => this.#observer.readLeader(name)));
      const nodes = await Promise.all(names.map((name) => this.#observer.readNodes(name)));
      const dead = nodes.flatMap((all, index) =>
        all.filter(({ state }) => state !== 'alive').map(({ name, state }) => `${names[index]} sees ${name} ${state}`),
      );
      last = [...new Set(seen.map(({ leader, term }) => `${leader ?? 'no node'} leads in term ${term}`)), ...dead].join(
        ', ',
      );
      const isSame = seen.every(({ leader, term }) => leader === seen[0]!.leader && term === seen[0]!.term);
      const isComplete = nodes.every((all) => all.length === names.length);
      return isSame && isComplete && seen[0]!.leader !== undefined && dead.length === 0 ? seen[0] : undefined;
    };
    const seen = await waitFor(findAgreement, afterwardsMs, pollMs);
    if (seen === undefined)
      this.violations.push(`the nodes do not agree ${afterwardsMs / 1000} s after the job: ${last}`);
    else this.#terms = seen.term - before.term;
    this.violations.push(...(await this.testCluster.listOrphans(this.options.leftovers)));
  }
}
