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

export type AttemptFilter = RequestOf<typeof listRunningAttempts>;
type Selection = ReplyOf<typeof listRunningAttempts>;
export type NodeAttempts = Selection['nodes'][number];

/** Selects the running attempts that match. If they are too many, it keeps the attempts with the oldest items. */
export function selectAttempts(known: readonly NodeAttempts[], filter: AttemptFilter): Selection {
  const current = known.filter(({ node, ageMs }) => ageMs <= ageMsMax && node === (filter.node ?? node));
  const matching = current.flatMap(({ attempts, ageMs }) =>
    attempts.filter((one) => matches(one, filter)).map((one) => ({ one, ms: (one.itemMs ?? -ageMsMax) + ageMs })),
  );
  const [kept, counts] = [new Set<NodeAttempt>(), new Map<string, number>()];
  for (const { one } of matching.sort((a, b) => b.ms - a.ms)) {
    if (kept.size === runningAttemptsMax) break;
    const count = (counts.get(one.job) ?? 0) + 1;
    counts.set(one.job, count);
    if (count <= (filter.perJob ?? count)) kept.add(one);
  }
  const nodes = current.map((node) => ({ ...node, attempts: node.attempts.filter((one) => kept.has(one)) }));
  return { nodes: nodes.filter(({ attempts }) => attempts.length > 0), omitted: matching.length - kept.size };
}

function matches({ phase, job, part }: NodeAttempt, filter: AttemptFilter): boolean {
  if (phase !== 'running' || job !== (filter.job ?? job) || part !== (filter.part ?? part)) return false;
  if (filter.item === undefined) return true;
  const name = parsePartId(part);
  return name?.kind === 'map' && name.from <= filter.item && filter.item < name.to;
}
