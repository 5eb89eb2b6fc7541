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
 * shared cluster stay together, so that it starts only once. `placed` are the lists so far.
 */
export function pack(suites, count, costs, placed = []) {
  const groups = groupBy(suites, ({ name, pool, variant }) => (pool ? `${pool}@${variant}` : name));
  const lists = Array.from({ length: Math.max(count, placed.length) }, (_, index) => [...(placed[index] ?? [])]);
  for (const group of [...groups.values()].sort((one, other) => weigh(other, costs) - weigh(one, costs)))
    lists.reduce((lightest, list) => (weigh(list, costs) < weigh(lightest, costs) ? list : lightest)).push(...group);
  return lists;
}

const countSlices = (costs) => Math.max(1, ...Object.values(costs).map(({ slice = 1 }) => slice));

/**
 * Returns the slices. Each suite of the tier `slice` is in exactly one. A suite keeps the slice that the table names, because it could miss
 * its turn if it moved.
 */
export function packSlices(suites, costs) {
  const rotating = suites.filter(({ tier }) => tier === 'slice');
  const countFor = (seconds) => Math.ceil(weigh(rotating, costs) / seconds);
  const count = Math.max(Math.min(countFor(sliceSeconds.goal), slicesGoal), countFor(sliceSeconds.max));
  const listOf = (slice) => rotating.filter(({ name }) => costs[name]?.slice === slice);
  const placed = Array.from({ length: countSlices(costs) }, (_, index) => listOf(index + 1));
  return pack(listOf(undefined), count, costs, placed);
}

/**
 * Returns the suites that run, and the others with the reason. A suite that the table assigns to no slice runs with each of them.
 * @param {{ tier: 'fast' | 'always' | 'slice', slice?: number }} run `slice` counts from 1 and wraps around. It adds one slice to `always`.
 */
export function planRun(suites, costs, { tier, slice }) {
  const slices = countSlices(costs);
  const chosen = slice === undefined ? undefined : ((slice - 1) % slices) + 1;
  const findReason = (suite) => {
    if (tier === 'slice' || suite.tier === 'fast') return undefined;
    const number = suite.tier === 'slice' ? costs[suite.name]?.slice : undefined;
    if (number === undefined) return tier === 'fast' ? 'tier always (npm test -- --ci)' : undefined;
    return number === chosen ? undefined : `slice ${number} (npm test -- --slice ${number})`;
  };
  const others = suites.filter(findReason).map((suite) => ({ name: suite.name, reason: findReason(suite) }));
  return { selected: suites.filter((suite) => !findReason(suite)), others, slice: chosen, slices };
}

/**
 * Returns the table after a run: `{ cpu, wall, slice }` by the name of each measured end-to-end suite. Only results that passed completely
 * count. `mayMove` packs all slices again, which is safe if all suites have just run.
 */
export function updateCosts(suites, costs, results, mayMove) {
  const complete = results.filter(({ failures, skips }) => failures.length + skips.length === 0);
  const find = (name) => complete.find((result) => result.name === name) ?? costs[name];
  const measured = suites.filter(({ name, project }) => project === 'e2e' && find(name));
  const toTable = (findSlice) =>
    Object.fromEntries(
      measured.map((suite) => {
        const { cpu, wall } = find(suite.name);
        return [suite.name, { cpu: Math.round(cpu), wall: Math.round(wall), slice: findSlice(suite) }];
      }),
    );
  const slices = packSlices(
    measured,
    toTable(({ name }) => (mayMove ? undefined : costs[name]?.slice)),
  );
  return toTable((suite) => slices.findIndex((list) => list.includes(suite)) + 1 || undefined);
}
