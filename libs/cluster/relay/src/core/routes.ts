import { tryOr } from '@das/kernel';

/** The names of the relays from one relay to the broker: the relay itself first, and the relay that connects to the broker last. */
export type Route = readonly string[];

/** Maximum number of relays in a route. */
export const hopsMax = 32;

const relayName = /^[A-Za-z0-9_-]{1,64}$/;

/** Returns true if a value from a neighbour is a route: 1 to {@link hopsMax} different names of nodes. */
export const isRoute = (value: unknown): value is Route =>
  Array.isArray(value) &&
  value.length > 0 &&
  value.length <= hopsMax &&
  value.every((name) => typeof name === 'string' && relayName.test(name)) &&
  new Set(value).size === value.length;

/** Parses a line of the route protocol. Returns null if the neighbour has no route, and undefined if the line is invalid. */
export function parseRouteLine(line: string): Route | null | undefined {
  const value = tryOr((): unknown => JSON.parse(line), 'invalid');
  return value === null || isRoute(value) ? value : undefined;
}

/** Returns true if the relay `self` can put its name before these relays, without a cycle or too many hops. */
export const canExtend = (self: string, route: Route): boolean => route.length < hopsMax && !route.includes(self);

/** The state of a neighbour that decides whether a relay uses it. */
export interface Offer {
  readonly route: Route | null;
  /** True if the neighbour has recently failed to open a tunnel. */
  readonly isFailing?: boolean;
}

/**
 * Returns the neighbour with the shortest route that `self` can extend; the first one if several are equally short. A failing neighbour is
 * chosen only if there is no other.
 */
export function chooseNeighbour<Neighbour extends Offer>(
  self: string,
  neighbours: readonly Neighbour[],
): Neighbour | undefined {
  const usable = neighbours.flatMap((neighbour) => {
    const { route, isFailing } = neighbour;
    return route && canExtend(self, route) ? [{ neighbour, cost: route.length + (isFailing ? hopsMax : 0) }] : [];
  });
  return usable.sort((one, other) => one.cost - other.cost)[0]?.neighbour;
}
