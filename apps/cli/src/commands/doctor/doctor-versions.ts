import type { Finding } from '@das/contracts';
import { toIsoString } from '@das/kernel';
import { isBefore } from '../../output/cluster/nats-advisory.js';

/** The last day with security fixes for each line, from https://github.com/nodejs/Release. Later lines count as supported. */
const nodeEnds: Readonly<Record<string, string>> = {
  20: '2026-04-30',
  22: '2027-04-30',
  24: '2028-04-30',
  26: '2029-04-30',
};
/** These lines had no long-term support, and have ended. */
const shortLines = ['21', '23', '25'];
const nodeMin = '20.19';

/** Checks the version of Node.js at the time `now` (ms since 1970). */
export function checkNodeVersion(version: string, now: number): Finding {
  const [what, line = ''] = ['node', ...version.split('.')];
  if (isBefore(version, nodeMin))
    return { level: 'fault', what, message: `${version}; ${nodeMin} or newer is required` };
  if (!shortLines.includes(line) && toIsoString(now).slice(0, 10) <= (nodeEnds[line] ?? '9999'))
    return { level: 'ok', what, message: version };
  return {
    level: 'warning',
    what,
    message: `${version} no longer gets security fixes; install the current LTS release`,
  };
}
