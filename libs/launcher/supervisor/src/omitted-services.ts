/* A user leaves a service out of DAS_NODE_SERVICES to run another program in its place (ADR 21). */
import { type ServiceName, serviceNames, settingNames } from '@das/contracts';
import { formatAddress, toLocalHost } from '@das/kernel';
import { type Env, StartError, hasRestTls } from '@das/platform/basics';
import type { ClusterOptions } from './cluster-options.js';

/**
 * The stages of the start of a node, in their order:
 * - `configured`: its settings are valid, and it has written its credential.
 * - `started`: all of its services have started.
 * - `ready`: it can run jobs.
 */
export type StartStage = 'configured' | 'started' | 'ready';

/** Returns the services that the user has left out. The services of a node that joins a cluster follow from its role instead. */
export function listOmittedServices({ env, joined, databaseUrl }: ClusterOptions): ServiceName[] {
  const setting = env['DAS_NODE_SERVICES'];
  if (!setting || joined !== undefined || databaseUrl === 'none') return [];
  const chosen = setting.split(',').map((name) => name.trim());
  return serviceNames.filter((name) => !chosen.includes(name));
}

/** Returns the last stage that a node reaches without these services. Their replacements start later, so a longer wait would never end. */
export function findLastStage(omitted: readonly ServiceName[]): StartStage {
  // The election reads its strategy from the results-store while it starts.
  if (omitted.includes('results-store')) return 'configured';
  return omitted.includes('election') || omitted.includes('job-splitter') ? 'started' : 'ready';
}

/** Returns the URL at which a job-splitter with these settings will listen. */
export function predictRestUrl(env: Env): string {
  const address = formatAddress(toLocalHost(env['DAS_BIND'] ?? ''), Number(env['DAS_REST_PORT']));
  return `${hasRestTls(env) ? 'https' : 'http'}://${address}`;
}

/**
 * Formats the settings of a node for `node --env-file`. Omits DAS_HEALTH_PORT, because the node itself listens on that port.
 * @throws StartError if the format cannot express a value.
 */
export function formatSettingsFile(env: Env): string {
  const isSetting = (name: string): boolean => settingNames.includes(name) || name.startsWith('OTEL_');
  const names = Object.keys(env).filter((name) => isSetting(name) && env[name] !== undefined);
  return names
    .filter((name) => name !== 'DAS_HEALTH_PORT')
    .map((name) => `${name}=${quoteValue(name, env[name]!)}\n`)
    .join('');
}

/** This format has no escape sequences, but it has two kinds of quotation marks that keep every other character. */
function quoteValue(name: string, value: string): string {
  const mark = ["'", '`'].find((one) => !value.includes(one));
  if (mark === undefined)
    throw new StartError(
      `${name} contains both ' and \`, so it cannot be saved for the service that you have omitted`,
      {
        hint: 'use only one of these characters in its value',
      },
    );
  return mark + value + mark;
}
