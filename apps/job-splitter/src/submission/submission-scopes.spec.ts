import type { Submission } from '@das/contracts';
import { listNeededScopes } from './submission-scopes.js';

it.each<[object, string[]]>([
  [{}, []],
  [{ network: false, command: { once: false } }, []],
  [{ network: true }, ['network']],
  [{ command: { once: true } }, ['operate']],
  [{ read: ['/usr/share'] }, ['folders']],
  [{ write: ['/srv'] }, ['folders']],
  [{ venv: '/usr/local/venv' }, []],
  [{ venv: '/usr-data/venv' }, ['folders']],
  [{ venv: '/home/usr/venv' }, ['folders']],
  [{ network: true, write: ['/srv'] }, ['network', 'folders']],
])('requires for %j the scopes %j', (submission, scopes) => {
  expect(listNeededScopes(submission as Submission).map(({ scope }) => scope)).toEqual(scopes);
});
