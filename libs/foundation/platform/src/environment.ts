import { hostname } from 'node:os';
import type { Env } from './config.js';

/**
 * Returns a copy of the environment. Main programs call this function and pass the result on, so that services do not read `process.env`.
 * Only the exporters of OpenTelemetry read `process.env` directly.
 */
export const readEnvironment = (): Env => ({ ...process.env });

/**
 * Returns the words by which `ps` shows a process, such as `das: node-1: executor`. Without `node`, the process belongs to the node
 * of this process, if there is one.
 */
export const formatProcessTitle = (role: string, node = process.env['DAS_NODE']): string =>
  ['das', node, role].filter(Boolean).join(': ');

/** Returns whether this process runs in Kubernetes, which sets this variable in every container. */
export const isInPod = (env: Env): boolean => Boolean(env['KUBERNETES_SERVICE_HOST']);

/** Gives a node without DAS_NODE the name of its host. So the replicas of a container can have the same environment. */
export const withNodeName = (env: Env): Env => ({ ...env, DAS_NODE: env['DAS_NODE'] || getHostName() });

/** Returns the host name without its domain, as the name of a node. */
export function getHostName(): string {
  const [host = ''] = hostname().split('.');
  return host.replace(/[^A-Za-z0-9_-]/g, '-').slice(0, 40) || 'node';
}
