import * as fc from 'fast-check';
import { type Route, chooseNeighbour, hopsMax, parseRouteLine } from './routes.js';

const createRoute = (hops: number): string[] => Array.from({ length: hops }, (_, index) => `r${index}`);

describe('parseRouteLine', () => {
  it('accepts a route and null', () => {
    expect(parseRouteLine(JSON.stringify(createRoute(hopsMax)))).toHaveLength(hopsMax);
    expect(parseRouteLine('null')).toBeNull();
  });

  const tooLong = [createRoute(hopsMax + 1), ['x'.repeat(65)]].map((route) => JSON.stringify(route));
  it.each(['', '{', '{}', '"a"', '[]', '[1]', '[["a"]]', '["a","a"]', '["a\\r\\nb"]', '["a\\n"]', ...tooLong])(
    'rejects %s',
    (line) => expect(parseRouteLine(line)).toBeUndefined(),
  );
});

describe('chooseNeighbour', () => {
  it('skips missing routes, cycles and routes without room for another hop', () => {
    expect(
      chooseNeighbour('me', [{ route: null }, { route: ['a', 'me'] }, { route: createRoute(32) }]),
    ).toBeUndefined();
    expect(chooseNeighbour('me', [{ route: createRoute(31) }])).toBeDefined();
  });

  it('chooses the first of the shortest routes, and a failing neighbour only if there is no other', () => {
    const failing = { route: ['a'], isFailing: true };
    const long = { route: createRoute(31) };
    const short = { route: ['b'] };
    expect(chooseNeighbour('me', [long, short, { route: ['c'] }])).toBe(short);
    expect(chooseNeighbour('me', [failing, long])).toBe(long);
    expect(chooseNeighbour('me', [failing])).toBe(failing);
  });
});

/** `from` names `to` in --via. `route` is the last line that has arrived. */
interface Link {
  readonly from: number;
  readonly to: number;
  route: Route | null;
}

/** Relay 0 connects to the broker. */
function getRoute(node: number, links: readonly Link[], hasBroker: boolean): Route | null {
  if (node === 0) return hasBroker ? ['n0'] : null;
  const own = links.filter(({ from }) => from === node);
  const rest = chooseNeighbour(`n${node}`, own)?.route;
  return rest ? [`n${node}`, ...rest] : null;
}

/** Delivers lines in the order of `picks`, until no route changes or `steps` lines have arrived. Returns true if no route changes. */
function deliver(links: readonly Link[], hasBroker: boolean, picks: readonly number[], steps = 20_000): boolean {
  for (let step = 0; step < steps; step += 1) {
    const stale = links.filter(({ to, route }) => String(route) !== String(getRoute(to, links, hasBroker)));
    const link = stale[(picks[step % picks.length] ?? 0) % stale.length];
    if (link === undefined) return true;
    link.route = getRoute(link.to, links, hasBroker);
  }
  return false;
}

/** Returns the number of relays in the shortest route of each connected node, by a breadth-first search. */
function measureHops(links: readonly Link[]): Map<number, number> {
  const hops = new Map([[0, 1]]);
  for (const [node, count] of hops)
    for (const { from, to } of links) if (to === node && !hops.has(from)) hops.set(from, count + 1);
  return hops;
}

describe('routes in random graphs with failures', () => {
  const size = 9;
  const node = fc.nat(size - 1);
  const edges = fc.array(fc.tuple(node, node, fc.boolean()), { minLength: 8, maxLength: 20 });
  const failure = fc.record({ node, other: fc.option(node), after: fc.nat(60) });
  const picks = fc.array(fc.nat(100), { minLength: 1, maxLength: 30 });

  it('are the shortest ones, and none survives the loss of the broker', async () => {
    const property = fc.property(edges, fc.array(failure, { maxLength: 4 }), picks, (pairs, failures, order) => {
      let links: Link[] = pairs.flatMap(([from, to, isMutual]) => [
        { from, to, route: null },
        ...(isMutual ? [{ from: to, to: from, route: null }] : []),
      ]);
      // A relay or a link fails, also while the routes still change.
      for (const { node: failed, other, after } of failures) {
        deliver(links, true, order, after);
        links = links.filter(({ from, to }) => ![failed, other ?? failed].every((end) => end === from || end === to));
      }
      const nodes = Array.from({ length: size }, (_, index) => index);
      const hops = measureHops(links);
      expect(deliver(links, true, order)).toBe(true);
      expect(nodes.map((one) => getRoute(one, links, true)?.length)).toEqual(nodes.map((one) => hops.get(one)));
      expect(deliver(links, false, order)).toBe(true);
      expect(nodes.filter((one) => getRoute(one, links, false))).toEqual([]);
    });
    await fc.assert(property, { numRuns: 200 });
  });
});
