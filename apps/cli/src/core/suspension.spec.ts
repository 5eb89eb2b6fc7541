import type { JobView } from '@das/contracts';
import { formatSuspension } from './suspension.js';

it.each([
  [{}, 'continues; to pause it, run: das job pause j-1'],
  [{ workspace: 'w' }, 'continues, but other machines wait for this command; to pause it, run: das job pause j-1'],
  [{ functions: { map: false } }, 'continues; to stop it, run: das cancel j-1'],
  [{ open: {} }, 'gets its items from this command, and is cancelled within a minute; to keep it, run: fg'],
])('says what Ctrl-Z means for the job %j', (job, text) => {
  expect(formatSuspension({ id: 'j-1', functions: { map: true }, ...job } as JobView)).toBe(`job j-1 ${text}`);
});
