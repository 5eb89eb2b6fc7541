import type { HttpInit } from './client.js';
import { responseTimeoutMs, uploadTimeoutMs } from './node-watch.js';

/** How long the client waits for one kind of request. */
interface RequestLimits {
  /** The time in which the response must begin (ms). */
  readonly timeoutMs: number;
  /** Whether the client checks the node although no other one is left to try. */
  readonly watchesLastNode: boolean;
  /** The time for which the node may refuse these checks (ms). */
  readonly patienceMs: number;
  readonly retriesBegin: 'atStart' | 'atFirstFailure';
}

const ordinaryLimits: RequestLimits = {
  timeoutMs: responseTimeoutMs,
  watchesLastNode: false,
  patienceMs: 0,
  retriesBegin: 'atStart',
};

/** An upload can take minutes on a healthy node, which is longer than the time for retries. So only the checks can notice a lost node. */
const uploadLimits: RequestLimits = {
  timeoutMs: uploadTimeoutMs,
  watchesLastNode: true,
  patienceMs: responseTimeoutMs,
  retriesBegin: 'atFirstFailure',
};

/** A request with a form or with bytes is an upload. */
export const selectLimits = ({ body }: HttpInit): RequestLimits =>
  typeof body === 'object' ? uploadLimits : ordinaryLimits;
