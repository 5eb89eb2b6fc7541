// Measures the CPU time of the leader's scheduler for one large job on a large cluster. The nodes and the store are simulated in virtual
// time, so the figure excludes the messages and their validation.
// `node bench/many-slots.mjs [--nodes 1000] [--slots 64] [--item-ms 100] [--job-s 1800] [--stop-s 200]`
// `--job-s` is the ideal duration of the job. `--stop-s` stops the run after that many virtual seconds; with 0, the job runs to its end.
// Writes the figures to bench/results/many-slots.json. Exits with code 1 if the scheduler needs more than 0.4 cores.
import process from 'node:process';
import { createJobRecord } from '../libs/scheduler/dist/testing/assigner.scenario.js';
import { VirtualCluster } from '../libs/scheduler/dist/testing/virtual-cluster.scenario.js';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const options = readOptions({ nodes: 1_000, slots: 64, 'item-ms': 100, 'job-s': 1_800, 'stop-s': 200 });
const { nodes, slots, 'item-ms': itemMs, 'job-s': jobS, 'stop-s': stopS } = options;
const coresMax = 0.4;
const cpu = { totalMs: 0, longestMs: 0 };

/** @type {<T>(call: () => T) => T} */
const measure = (call) => {
  const before = process.cpuUsage();
  const result = call();
  const { user, system } = process.cpuUsage(before);
  cpu.totalMs += (user + system) / 1_000;
  cpu.longestMs = Math.max(cpu.longestMs, (user + system) / 1_000);
  return result;
};

const cluster = new VirtualCluster(itemMs, measure);
cluster.addNodes(nodes, slots);
cluster.run(1_000);
cpu.totalMs = 0;
cluster.submit(createJobRecord('large', Math.round((nodes * slots * jobS * 1_000) / itemMs)));
/** For each second: the number of parts that have ended so far, and the share of the slots that are busy. */
const samples = [];
while (!cluster.isDone && (stopS === 0 || samples.length < stopS)) {
  cluster.run(1_000);
  const running = cluster.nodes.reduce((sum, node) => sum + node.running.size, 0);
  samples.push({ parts: cluster.totals.parts, busy: running / (nodes * slots) });
}
const seconds = samples.length;
const figures = {
  seconds,
  cores: cpu.totalMs / 1_000 / seconds,
  longestStepMs: cpu.longestMs,
  busy: samples.reduce((sum, { busy }) => sum + busy, 0) / seconds,
  partsPerSecond: cluster.totals.parts / seconds,
  partsInBusiestSecond: Math.max(...samples.map(({ parts }, i) => parts - (samples[i - 1]?.parts ?? 0))),
  ...cluster.totals,
};
console.table(figures);
await writeReport(getResultPath('many-slots.json'), { options, ...figures });
process.exitCode = figures.cores <= coresMax ? 0 : 1;
