import type { ScriptFailure } from './failures.js';

/** The words with which the C library, Node.js and common programs report a missing network. */
const noNetwork = new RegExp(
  [
    'address family not supported|EAFNOSUPPORT',
    'network is unreachable|ENETUNREACH',
    'failure in name resolution|name or service not known|getaddrinfo (?:EAI_AGAIN|ENOTFOUND)',
    '(?:could not|unable to) resolve host',
    "connection refused|ECONNREFUSED|(?:failed to|couldn't|could not) connect to",
  ].join('|'),
  'i',
);

/**
 * Adds the hint for `--network` to a failure of a worker without network access, if the failure is about the network. Reads the text of the
 * failure, because scripts and programs often keep only the message of the original error.
 */
export function addNetworkHint(failure: ScriptFailure): ScriptFailure {
  if (failure.code === 'ITEM_LIMIT' || !noNetwork.test(`${failure.message}\n${failure.traceback ?? ''}`))
    return failure;
  return { ...failure, hint: 'scripts have no network access unless the job requests it: das run --network' };
}
