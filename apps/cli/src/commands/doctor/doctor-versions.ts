import type { Finding } from '@das/contracts';
import { toIsoString } from '@das/kernel';

/** The last day with security fixes for each line, from https://github.com/nodejs/Release. Later lines count as supported. */
const nodeEnds: Readonly<Record<string, string>> = { 26: '2029-04-30' };

/** Checks the version of Node.js at the time `now` (ms since 1970). `das` does not start with a version that is too old. */
export function checkNodeVersion(version: string, now: number): Finding {
  const [what, line = ''] = ['node', ...version.split('.')];
  if (toIsoString(now).slice(0, 10) <= (nodeEnds[line] ?? '9999')) return { level: 'ok', what, message: version };
  return {
    level: 'warning',
    what,
    message: `${version} no longer gets security fixes; install the current LTS release`,
  };
}
