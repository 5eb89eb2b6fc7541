import { createRng } from '@das/kernel';
import { unlessAborted } from '@das/platform/basics';
import { type ExpectedJob, type Shape, drawShape } from './expected-job.js';
import { type Pace, describeFault, planFaults } from './fault-plan.js';
import { type RunOptions, type RunReport, performRun } from './run.js';
import { type Leftovers, ReliabilityCluster, type StageOptions } from './reliability-cluster.js';
import { keepLogs } from './logs.js';

/** After this number of runs with faults, a run without faults is measured again, because the speed of the machine can change. */
const baselineEvery = 10;
/**
 * Time that is planned for each fault and its recovery (ms). The duration of the job divided by this time is the default number of faults.
 */
const faultMs = 3_000;

export interface SessionOptions extends StageOptions {
  /** Seed of the first run. Each further run uses the next number. */
  readonly seed: number;
  readonly runs: number;
  /** Duration of the job without faults (s). */
  readonly seconds: number;
  readonly pace: Pace;
  /** Maximum number of faults in a run. @default as many as the job has time for */
  readonly faultsMax?: number;
  /** True if runs without faults are measured for comparison. */
  readonly baseline: boolean;
  /** Folder for the logs of failed runs. Each run has a subfolder with the name of its seed. */
  readonly keep: string;
  readonly leftovers: Leftovers;
  readonly note: (line: string) => void;
  /** Also reports and keeps the logs of successful runs. */
  readonly logs?: boolean;
}

export interface SeededRun extends RunReport {
  readonly seed: number;
  /** Wall time of the latest run without faults whose job has the same shape (ms). */
  readonly baselineMs?: number;
}

/** Performs runs with random faults, one after the other. Each run has its own cluster and is reported when it ends. */
export async function performRuns(options: SessionOptions): Promise<SeededRun[]> {
  const runs: SeededRun[] = [];
  const baselines = new Map<ExpectedJob['shape'], number>();
  for (let index = 0; index < options.runs; index += 1) {
    if (index % baselineEvery === 0) baselines.clear();
    const seed = options.seed + index;
    const rng = createRng(seed);
    const [shape, contact] = [drawShape(rng), rng()];
    if (options.baseline && !baselines.has(shape)) baselines.set(shape, await measureBaseline(options, shape, contact));
    const baselineMs = baselines.get(shape);
    const run = await performSeed(options, seed, shape, contact);
    runs.push({ seed, ...run, baselineMs });
  }
  return runs;
}

async function measureBaseline(options: SessionOptions, shape: Shape, contact: number): Promise<number> {
  const { wallMs } = await performInNewCluster(options, { shape, contact, plan: [] }, async ({ violations }) => {
    for (const violation of violations) throw new Error(`the run without faults failed: ${violation}`);
  });
  options.note(`without faults (${shape}): ${(wallMs / 1000).toFixed(1)} s`);
  return wallMs;
}

async function performSeed(options: SessionOptions, seed: number, shape: Shape, contact: number): Promise<RunReport> {
  const { processes, pace, seconds, note } = options;
  const count = options.faultsMax ?? Math.ceil((seconds * 1_000) / faultMs);
  const plan = planFaults({ seed, processes, count, pace });
  note(`seed ${seed} (${shape}, ${options.nodes} nodes, ${processes}, ${options.strategy}):`);
  for (const planned of plan) note(`  plan: ${describeFault(planned)}`);
  return performInNewCluster(options, { shape, contact, plan }, async (run, home) => {
    if (run.logs.length > 0) await keepLogs(home, `${options.keep}/${seed}`);
    reportRun(run, seed, options);
  });
}

/** Performs a run, calls `handle` with its report and the folder of its cluster, and then removes the cluster. */
async function performInNewCluster(
  options: SessionOptions,
  run: Pick<RunOptions, 'shape' | 'contact' | 'plan'>,
  handle: (report: RunReport, home: string) => Promise<void>,
): Promise<RunReport> {
  const testCluster = await ReliabilityCluster.set(options);
  try {
    const performed = performRun(testCluster, { ...options, ...run });
    const report = await unlessAborted(options.signal, performed, () => new Error('interrupted'));
    await handle(report, testCluster.cluster.home);
    return report;
  } finally {
    await testCluster.remove();
  }
}

function reportRun(run: RunReport, seed: number, { note, keep }: SessionOptions): void {
  const good = run.violations.length === 0;
  note(`  seed ${seed}: ${good ? 'ok' : 'VIOLATED'}, ${run.faults.length} faults, ${(run.wallMs / 1000).toFixed(1)} s`);
  for (const violation of run.violations) note(`  ✗ ${violation}`);
  for (const line of run.logs) note(`    ${line}`);
  if (run.logs.length > 0) note(`  all logs are kept in ${keep}/${seed}`);
}
