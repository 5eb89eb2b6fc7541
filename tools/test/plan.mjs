// Decides which suites a run contains, and how the end-to-end suites are shared between slices and shards. Pure functions.

/** The seconds that one slice should take on one core, and the most that it may take instead of a longer rotation. */
const sliceSeconds = { goal: 870, max: 1_970 };
const slicesGoal = 4;
/** The assumed seconds of a suite that was never measured. */
const unknownSeconds = 60;

/** Returns the seconds for which suites occupy one of the two places in the queue. A suite that mostly waits occupies it too. */
export const weigh = (suites, costs) =>
  suites.reduce(
    (sum, { name }) => sum + (costs[name] ? Math.max(costs[name].cpu, costs[name].wall) : unknownSeconds),
    0,
  );

/** Groups a list by a key, in the order in which the keys first occur. */
export function groupBy(list, toKey) {
  const groups = new Map();
  for (const entry of list) groups.set(toKey(entry), [...(groups.get(toKey(entry)) ?? []), entry]);
  return groups;
}

/**
 * Shares suites between `count` lists of about equal weight: the heaviest goes first, to the lightest list (Graham, 1969). The suites of one
 * shared cluster stay together, so that it starts only once.
 */
export function pack(suites, count, costs) {
  const groups = groupBy(suites, ({ name, pool, variant }) => (pool ? `${pool}@${variant}` : name));
  const lists = Array.from({ length: count }, () => []);
  for (const group of [...groups.values()].sort((one, other) => weigh(other, costs) - weigh(one, costs)))
    lists.reduce((lightest, list) => (weigh(list, costs) < weigh(lightest, costs) ? list : lightest)).push(...group);
  return lists;
}

/** Returns the slices. Each suite of the tier `slice` is in exactly one. */
export function packSlices(suites, costs) {
  const rotating = suites.filter(({ tier }) => tier === 'slice');
  const countFor = (seconds) => Math.ceil(weigh(rotating, costs) / seconds);
  const count = Math.max(1, Math.min(countFor(sliceSeconds.goal), slicesGoal), countFor(sliceSeconds.max));
  return pack(rotating, count, costs);
}

/**
 * Returns the suites that run, and the others with the reason.
 * @param {{ tier: 'fast' | 'always' | 'slice', slice?: number }} run `slice` counts from 1 and wraps around. It adds one slice to `always`.
 */
export function planRun(suites, costs, { tier, slice }) {
  const slices = packSlices(suites, costs);
  const chosen = slice === undefined ? undefined : ((slice - 1) % slices.length) + 1;
  const findReason = (suite) => {
    if (tier === 'slice' || suite.tier === 'fast') return undefined;
    if (suite.tier === 'always') return tier === 'fast' ? 'tier always (npm test -- --ci)' : undefined;
    const number = slices.findIndex((list) => list.includes(suite)) + 1;
    return number === chosen ? undefined : `slice ${number} (npm test -- --slice ${number})`;
  };
  const others = suites.filter(findReason).map((suite) => ({ name: suite.name, reason: findReason(suite) }));
  return { selected: suites.filter((suite) => !findReason(suite)), others, slice: chosen, slices: slices.length };
}
