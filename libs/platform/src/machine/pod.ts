import type { Env } from '../config.js';

/** Returns whether this process runs in Kubernetes, which sets this variable in every container. */
export const isInPod = (env: Env): boolean => Boolean(env['KUBERNETES_SERVICE_HOST']);
