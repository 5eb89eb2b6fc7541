/** Maximum number of database servers in DAS_DATABASE_URL. */
export const hostsMax = 16;

/** The valid forms of DAS_DATABASE_URL, for messages. */
export const databaseUrlForm =
  `postgres://user:password@host:port/database, with up to ${hostsMax} host:port separated by commas, or one Unix socket: ` +
  'postgres://user:password@/database?host=/folder; write /, ? and # in the password as %2F, %3F and %23';

const shape = /^(postgres(?:ql)?:\/\/(?:[^/?#]*@)?)([^/?#@]*)((?:[/?#].*)?)$/;

/** One of the database servers in DAS_DATABASE_URL. */
export interface DatabaseHost {
  /** URL that names only this server. It contains the password, so it must not be logged. */
  readonly url: string;
  /** `host:port`, for logs and messages. */
  readonly where: string;
}

/**
 * Returns the servers in a URL, in the format of libpq: `postgres://user:password@one:5432,two:5432/database`. The URL can also name the
 * directory of a Unix socket: `postgres://user:password@/database?host=/run/postgresql`.
 * @throws RangeError if the URL is not valid, a host is empty, or there are more than {@link hostsMax} servers.
 */
export function parseHosts(text: string): DatabaseHost[] {
  const [, login = '', places = '', rest = ''] = shape.exec(text) ?? [];
  const socket = places === '' ? findSocketDirectory(rest) : undefined;
  // The parts of a password with `/`, `?` or `#` would be taken for the server and the database, and messages would show them.
  if (rest.replace(/[?&]\w+=[^&]*/g, '').includes('@')) throw new RangeError(`expected ${databaseUrlForm}`);
  if (socket !== undefined) return [{ url: text, where: socket }];
  const hosts = places.split(',').map((place) => ({ url: `${login}${place}${rest}`, where: addDefaultPort(place) }));
  if (places === '' || hosts.length > hostsMax || hosts.some(({ where }) => where === ''))
    throw new RangeError(`expected ${databaseUrlForm}`);
  return hosts;
}

/** Returns the name of the database in the URL. */
export const parseDatabaseName = (text: string): string => /^\/([^?#]*)/.exec(shape.exec(text)?.[3] ?? '')?.[1] ?? '';

/** Returns the directory of the Unix socket in `?host=/directory`, or undefined if the URL has no such option. */
const findSocketDirectory = (rest: string): string | undefined =>
  [new URLSearchParams(/\?([^#]*)/.exec(rest)?.[1] ?? '').get('host')].find((host) => host?.startsWith('/')) ??
  undefined;

const addDefaultPort = (place: string): string => (place === '' || /:\d+$/.test(place) ? place : `${place}:5432`);

/** The server that gets all statements. */
export interface Primary {
  readonly host: DatabaseHost;
  /** Each promotion of a standby starts a higher timeline. */
  readonly timeline: number;
  /** Whether the server replied to its last probe as a primary. */
  readonly isConfirmed: boolean;
}

/**
 * Returns the primary after a probe of `host`. `timeline` is undefined if that server is a standby or did not reply. Another server with a
 * lower timeline is never chosen: it is an old primary, which lacks the newer commits.
 */
export function choosePrimary(
  known: Primary | undefined,
  host: DatabaseHost,
  timeline: number | undefined,
): Primary | undefined {
  if (timeline === undefined) return known?.host === host ? { ...known, isConfirmed: false } : known;
  const probed = { host, timeline, isConfirmed: true };
  if (known === undefined || known.host === host || timeline > known.timeline) return probed;
  // Two servers with the same timeline are two addresses of one database.
  return timeline === known.timeline && !known.isConfirmed ? probed : known;
}
