import type { ClientConfig } from 'pg';

/** The timeouts that the driver sends beside `options`. Postgres would let them override the same settings in `options`. */
const startupTimeouts = ['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout'];
/** Version 8 of the driver verifies the server in these modes, but prints a long warning. It announces that version 9 will not verify. */
const ambiguousModes = ['prefer', 'require', 'verify-ca'];

/** Returns the parameters of a URL. The URL can have several hosts, or none, so `URL` cannot parse it. */
export const parseQuery = (url: string): URLSearchParams => new URLSearchParams(/\?([^#]*)/.exec(url)?.[1]);

/** Returns whether a URL trusts the authorities of the system, as in libpq. The driver would look for a file with the name `system`. */
export const trustsSystem = (url: string): boolean => parseQuery(url).get('sslrootcert') === 'system';

/**
 * Returns the configuration for the driver, which lets each parameter of a URL replace the setting of the same name. In the result, the
 * settings of `config` win, and `options` has those of both.
 */
export function adaptToDriver(config: ClientConfig): ClientConfig {
  const { connectionString: url, options = '' } = config;
  if (url === undefined) return config;
  const query = parseQuery(url);
  const isAmbiguous = ambiguousModes.includes(query.get('sslmode') ?? '') && query.get('uselibpqcompat') !== 'true';
  const verifies = isAmbiguous || trustsSystem(url);
  const omitted = [
    'options',
    ...Object.keys(config),
    ...startupTimeouts.filter((name) => options.includes(`${name}=`)),
    ...(verifies ? ['sslmode'] : []),
    ...(trustsSystem(url) ? ['sslrootcert'] : []),
  ];
  // The other parameters keep their text, because the driver has its own rules for percent signs.
  const [, address = '', search = ''] = /^([^?#]*)\??([^#]*)/.exec(url)!;
  const kept = search.split('&').filter((pair) => pair !== '' && !omitted.includes(pair.split('=')[0]!));
  return {
    ...config,
    connectionString: `${address}?${[...kept, ...(verifies ? ['sslmode=verify-full'] : [])].join('&')}`,
    // The last value of a setting wins.
    options: `${query.get('options') ?? ''} ${options}`.trim(),
  };
}
