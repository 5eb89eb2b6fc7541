/* A user leaves a service out of DAS_NODE_SERVICES to run another program in its place (ADR 143). */
import { type ServiceName, serviceNames, settingNames } from '@das/contracts';
import { formatAddress, toLocalHost } from '@das/kernel';
import { type Env, hasRestTls } from '@das/platform/basics';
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

/** Formats the settings of a node for `node --env-file`. Omits DAS_HEALTH_PORT, because the node itself listens on that port. */
export function formatSettingsFile(env: Env): string {
  const names = settingNames.filter((name) => env[name] !== undefined && name !== 'DAS_HEALTH_PORT');
  return names.map((name) => `${name}=${quoteValue(env[name]!)}\n`).join('');
}

/** This format has no escape sequences, but it has several kinds of quotation marks. */
const quoteValue = (value: string): string => (value.includes("'") ? `\`${value}\`` : `'${value}'`);
