import { type Labels, type NodeRole, nodeRoleSchema } from '@das/contracts';
import { tryOr } from '@das/kernel';

/** The attributes that a node of this product publishes about itself in its gossip metadata. */
export interface MemberFacts {
  readonly version: string;
  /** Time at which the node's membership service started (ms since 1970, by the clock of that node). */
  readonly startedAt: number;
  readonly role?: NodeRole | undefined;
  readonly restUrl?: string | undefined;
  readonly slots?: number | undefined;
  readonly services: readonly string[];
  readonly labels: Labels;
  /** The relays between the node and the broker. */
  readonly route?: readonly string[] | undefined;
}

/** One-letter codes of the services. They save space, because all attributes of a node together must fit into 512 bytes. */
const codes: Readonly<Record<string, string>> = {
  membership: 'm',
  election: 'e',
  'job-splitter': 'j',
  executor: 'x',
  'results-store': 'r',
  telemetry: 't',
};
const namesByCode = new Map(Object.entries(codes).map(([name, code]) => [code, name]));

/** Identifies metadata in the format of this product. */
const format = 'das1';

/**
 * Encodes the attributes as compact JSON of at most `bytesMax` bytes. If the result would be too long, shortens the route. If that is
 * not enough, omits the labels, and then the REST address. `dropped` lists the omitted attributes.
 * The other attributes always fit into the 512 bytes that memberlist allows.
 */
export function encodeMeta(given: MemberFacts, bytesMax: number): { bytes: Uint8Array; dropped: readonly string[] } {
  const isShortened = given.route !== undefined && toJsonBytes(given).length > bytesMax;
  const facts = isShortened ? { ...given, route: [...given.route.slice(0, 1), '…'] } : given;
  const whole = toJsonBytes(facts);
  if (whole.length <= bytesMax) return { bytes: whole, dropped: [] };
  const bare = toJsonBytes({ ...facts, labels: {} });
  if (bare.length <= bytesMax) return { bytes: bare, dropped: ['labels'] };
  return { bytes: toJsonBytes({ ...facts, labels: {}, restUrl: undefined }), dropped: ['labels', 'restUrl'] };
}

function toJsonBytes({ version, startedAt, role, restUrl, slots, services, labels, route }: MemberFacts): Uint8Array {
  const s = services.map((name) => codes[name] ?? '').join('');
  const l = Object.keys(labels).length === 0 ? undefined : labels;
  return new TextEncoder().encode(
    JSON.stringify({ f: format, v: version, t: startedAt, o: role, u: restUrl, n: slots, s, l, r: route }),
  );
}

/** Decodes the output of {@link encodeMeta}. Returns undefined for any other bytes, which come from a foreign member. Never throws. */
export function decodeMeta(bytes: Uint8Array): MemberFacts | undefined {
  const given = parseObject(bytes);
  if (given === undefined || given['f'] !== format) return undefined;
  const version = parseText(given['v'], 60);
  const startedAt = count(given['t']);
  if (version === undefined || startedAt === undefined) return undefined;
  const services = [...(parseText(given['s'], 32) ?? '')].flatMap((code) => namesByCode.get(code) ?? []);
  const restUrl = parseText(given['u'], 300);
  const slots = count(given['n']);
  return {
    version,
    startedAt,
    role: nodeRoleSchema.safeParse(given['o']).data,
    restUrl,
    slots,
    services: [...new Set(services)],
    labels: parseLabelValues(given['l']),
    route: parseRoute(given['r']),
  };
}

function parseObject(bytes: Uint8Array): Record<string, unknown> | undefined {
  const value = tryOr((): unknown => JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)), null);
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
}

function parseLabelValues(value: unknown): Labels {
  if (typeof value !== 'object' || value === null) return {};
  const pairs = Object.entries(value).filter(([key, one]) => key.length <= 40 && parseText(one, 100) !== undefined);
  return Object.fromEntries(pairs);
}

/** The names are printed in a terminal, so they must not contain control characters. */
const parseRoute = (value: unknown): string[] | undefined =>
  Array.isArray(value) &&
  value.length <= 32 &&
  value.every((name) => /^([\w-]{1,64}|…)$/.test(parseText(name, 64) ?? ''))
    ? (value as string[])
    : undefined;
const parseText = (value: unknown, max: number): string | undefined =>
  typeof value === 'string' && value.length <= max ? value : undefined;
const count = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : undefined;
