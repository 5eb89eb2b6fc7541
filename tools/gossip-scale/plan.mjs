// Plans and runs the simulations. They use no real clock, and their random values depend only on the seed. So the same plan always has the
// same results.
import { clusterConfig, lanConfig, getProbePeriod } from '../../libs/memberlist/dist/index.js';
import { Fleet, experiments, mean, quantile } from './dist/index.js';

const warmUpMs = 3_000;
const quietMs = 10_000;

/**
 * The simulations of each plan:
 * - `sizes` measures how fast updates spread, and how fast failures are detected. Each cluster has `events` updates and `events` failures.
 * - `loss` counts false suspicions and false deaths under packet loss.
 * - `slow` counts false suspicions and false deaths while some members are slow.
 * `clusters` is the number of simulated clusters, and `seconds` is the measured time in each of them.
 */
export const plans = {
  quick: {
    sizes: [
      { members: 10, clusters: 10, events: 1 },
      { members: 100, clusters: 4, events: 1 },
    ],
    loss: [
      { members: 10, losses: [0, 0.05, 0.25], clusters: 4, seconds: 30 },
      { members: 100, losses: [0, 0.05, 0.25], clusters: 1, seconds: 20 },
    ],
    slow: { members: 64, slow: 8, seconds: 40, pausesMs: [2_000, 8_000] },
  },
  full: {
    sizes: [
      { members: 10, clusters: 60, events: 1 },
      { members: 100, clusters: 30, events: 1 },
      { members: 1_000, clusters: 4, events: 5 },
      { members: 5_000, clusters: 1, events: 4 },
    ],
    loss: [
      { members: 10, losses: [0, 0.05, 0.25], clusters: 20, seconds: 60 },
      { members: 100, losses: [0, 0.05, 0.25], clusters: 4, seconds: 60 },
      { members: 1_000, losses: [0, 0.05], clusters: 1, seconds: 30 },
      { members: 1_000, losses: [0.25], clusters: 1, seconds: 15 },
      { members: 5_000, losses: [0, 0.05], clusters: 1, seconds: 10 },
    ],
    slow: { members: 128, slow: 16, seconds: 120, pausesMs: [2_000, 8_000, 16_000, 32_000] },
  },
};

/** Runs all simulations of a plan. Calls `report` with a description of each simulation before it starts. */
export function runPlan(plan, seed, report) {
  const profiles = { lan: lanConfig, cluster: clusterConfig };
  const sizes = Object.entries(profiles).flatMap(([profile, config]) =>
    plan.sizes.map((size) => {
      report(`${profile}: ${size.members} members`);
      return { profile, ...measureSize(size, config, seed) };
    }),
  );
  const loss = plan.loss.flatMap((row) =>
    row.losses.map((share) => {
      report(`${share * 100} % loss: ${row.members} members`);
      return measureLoss(row, share, seed);
    }),
  );
  report('slow members');
  return { seed, sizes, loss, slow: { plan: plan.slow, rows: measureSlow(plan.slow, seed) } };
}

function measureSize({ members, clusters, events }, config, seed) {
  const [spreads, detections] = [[], []];
  let load, cost, pushPull;
  for (let cluster = 0; cluster < clusters; cluster++) {
    const fleet = new Fleet({ members, seed: seed * 1_000 + cluster, config });
    fleet.time.advance(warmUpMs);
    // The traffic hardly depends on the random numbers, so it is measured in only one cluster.
    load ??= experiments.measureLoad(fleet, quietMs);
    cost ??= experiments.measureUpdateCost(fleet, load);
    pushPull ??= fleet.pushPullCost;
    for (let event = 0; event < events; event++) spreads.push(experiments.spreadUpdate(fleet));
    for (let event = 0; event < events; event++) detections.push(experiments.detectFailure(fleet));
  }
  const { probeIntervalMs, gossipIntervalMs, gossipNodes, suspicionMult } = config;
  return {
    members,
    probeIntervalMs,
    probePeriodMs: getProbePeriod(config),
    gossipIntervalMs,
    gossipNodes,
    suspicionMult,
    events: spreads.length,
    load,
    updateDatagrams: cost,
    pushPull,
    spread: formatSpreads(spreads),
    detection: summarizeDetections(detections),
  };
}

const median = (values) => quantile(values, 0.5);

function formatSpreads(spreads) {
  const last = spreads.map(({ delaysMs }) => Math.max(...delaysMs));
  return {
    medianMs: median(spreads.map(({ delaysMs }) => median(delaysMs))),
    p99Ms: median(spreads.map(({ delaysMs }) => quantile(delaysMs, 0.99))),
    lastMs: median(last),
    worstMs: Math.max(...last),
    missing: spreads.reduce((sum, { missing }) => sum + missing, 0),
  };
}

function summarizeDetections(detections) {
  const all = detections.map(({ allMs }) => allMs);
  return {
    suspicionMeanMs: mean(detections.map(({ firstSuspicionMs }) => firstSuspicionMs)),
    firstMs: median(detections.map(({ firstMs }) => firstMs)),
    allMs: median(all),
    worstMs: Math.max(...all),
  };
}

function measureLoss({ members, clusters, seconds }, loss, seed) {
  const sum = { memberHours: 0, suspicions: 0, deaths: 0 };
  const sent = { datagrams: 0, datagramBytes: 0 };
  for (let cluster = 0; cluster < clusters; cluster++) {
    const fleet = new Fleet({ members, seed: seed * 1_000 + 500 + cluster });
    fleet.network.loss = loss;
    // Waits until health scores and queues are stable.
    fleet.time.advance(quietMs);
    const before = fleet.network.traffic;
    const mistakes = experiments.countMistakes(fleet, seconds * 1_000);
    const after = fleet.network.traffic;
    for (const key of Object.keys(sum)) sum[key] += mistakes[key];
    for (const key of Object.keys(sent)) sent[key] += (after[key] - before[key]) / (members * seconds * clusters);
  }
  return { members, loss, ...sum, ...sent };
}

/**
 * Options that disable Lifeguard, so that the failure detector is similar to the original protocol SWIM. With Lifeguard, a member that is
 * slow itself waits longer before it suspects others.
 */
const swimLike = { config: { awarenessMaxMultiplier: 1, suspicionMaxTimeoutMult: 1 }, pauseRule: false };
/** @type {{ how: 'blocked' | 'stopped', variant: string, options: object }[]} */
const slowness = [
  { how: 'blocked', variant: 'without Lifeguard', options: swimLike },
  { how: 'blocked', variant: 'with Lifeguard', options: { pauseRule: true } },
  { how: 'stopped', variant: 'without Lifeguard', options: swimLike },
  { how: 'stopped', variant: 'with Lifeguard', options: { pauseRule: false } },
  { how: 'stopped', variant: 'and with the pause rule', options: { pauseRule: true } },
];

function measureSlow({ members, slow, seconds, pausesMs }, seed) {
  return slowness.flatMap(({ how, variant, options }) =>
    pausesMs.map((pauseMs) => {
      const fleet = new Fleet({ members, seed, ...options });
      // The slow members run for only 1 ms between two pauses. This is less than most round trips, so they can hardly reply to any probe.
      experiments.slowDown(fleet, fleet.members.slice(0, slow), { how, pauseMs, awakeMs: 1 });
      fleet.time.advance(quietMs);
      return { how, variant, pauseMs, ...experiments.countMistakes(fleet, seconds * 1_000) };
    }),
  );
}
