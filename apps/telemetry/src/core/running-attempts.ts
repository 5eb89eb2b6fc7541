import {
  type NodeAttempt,
  type ReplyOf,
  type RequestOf,
  type listRunningAttempts,
  parsePartId,
  runningAttemptsMax,
} from '@das/contracts';

/** Maximum age of a heartbeat (ms). An older one is ignored, because its node is possibly lost. */
const ageMsMax = 5_000;
const samplesMax = 4;

export type AttemptFilter = RequestOf<typeof listRunningAttempts>;
type Selection = ReplyOf<typeof listRunningAttempts>;
export type NodeAttempts = Selection['nodes'][number];

/** Selects the running attempts that match. If they are too many, it keeps the attempts with the oldest items. */
export function selectAttempts(known: readonly NodeAttempts[], filter: AttemptFilter): Selection {
  const current = known.filter(
    ({ node, ageMs }) => ageMs <= ageMsMax && node === (filter.node ?? node) && (filter.nodes?.includes(node) ?? true),
  );
  const matching = current.flatMap(({ attempts, ageMs }) =>
    attempts.filter((one) => matches(one, filter)).map((one) => ({ one, ms: (one.itemMs ?? -ageMsMax) + ageMs })),
  );
  const hasLoads = matching.length > (filter.loadsAbove ?? Infinity);
  const kept = new Set<NodeAttempt>();
  const counts = new Map<string, number>();
  for (const { one } of matching.sort((a, b) => b.ms - a.ms)) {
    if (kept.size === (hasLoads ? 1 : runningAttemptsMax)) break;
    const count = (counts.get(one.job) ?? 0) + 1;
    counts.set(one.job, count);
    if (count <= (filter.perJob ?? count)) kept.add(one);
  }
  const nodes = current.map((node) => ({ ...node, attempts: node.attempts.filter((one) => kept.has(one)) }));
  return {
    nodes: nodes.filter(({ attempts }) => attempts.length > 0),
    omitted: matching.length - kept.size,
    ...(hasLoads && { loads: current.flatMap((node) => toLoad(node, filter)) }),
  };
}

/** Divides the attempts of a node by their age into groups of equal size, and returns the median of each group. */
function toLoad({ node, ageMs, attempts }: NodeAttempts, filter: AttemptFilter): NonNullable<Selection['loads']> {
  const ages = attempts.flatMap((one) => (matches(one, filter) ? one.runningMs + ageMs : [])).sort((a, b) => a - b);
  const length = Math.min(samplesMax, ages.length);
  const runningMs = Array.from({ length }, (_, i) =>
    Math.round(ages[Math.floor(((i + 0.5) * ages.length) / length)] ?? 0),
  );
  return length === 0 ? [] : [{ node, attempts: ages.length, runningMs }];
}

function matches({ phase, job, part }: NodeAttempt, filter: AttemptFilter): boolean {
  if (phase !== 'running' || job !== (filter.job ?? job) || part !== (filter.part ?? part)) return false;
  if (filter.item === undefined) return true;
  const name = parsePartId(part);
  return name?.kind === 'map' && name.from <= filter.item && filter.item < name.to;
}
