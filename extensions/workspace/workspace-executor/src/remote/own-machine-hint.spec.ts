import type { JobSpec } from '@das/contracts';
import { suggestOwnMachine } from './own-machine-hint.js';

it.each([
  [{ hosts: { own: 0, m2: null } }, 'Use b', 'Use b. Or let your machine run it: omit 0/:'],
  [{ placement: { name: ['m2'] } }, '', 'to let your machine run the item, omit --node'],
  [{ hosts: { own: 0 }, placement: { site: ['lab'] } }, '', 'omit 0/: and --label'],
  [{ hosts: { m2: null } }, '', 'give it slots'],
])('the hint names what the person has typed: %j', (options, remedy, text) => {
  const spec = { options, workspace: { ownNodes: ['own'] } } as unknown as JobSpec;
  expect(suggestOwnMachine(spec, remedy)).toContain(text);
});

it('the hint for a job with transferred inputs warns that local items use the real files', () => {
  const spec = { options: { hosts: { own: 0 } }, workspace: { ownNodes: ['own'] } } as unknown as JobSpec;
  expect(suggestOwnMachine(spec, '', true)).toMatch(/add -S : .* delete your real files/);
});
