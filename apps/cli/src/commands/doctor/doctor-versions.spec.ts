import { checkNatsVersion } from '../../output/cluster/nats-advisory.js';
import { checkNodeVersion } from './doctor-versions.js';

it.each([
  ['26.1.0', '2029-04-30', 'ok'],
  ['26.1.0', '2029-05-01', 'warning'],
  ['30.0.0', '2030-05-01', 'ok'],
])('rates Node.js %s on %s as %s', (version, day, level) => {
  expect(checkNodeVersion(version, Date.parse(day)).level).toBe(level);
});

it('warns of the versions of nats-server that an advisory concerns', () => {
  const versions = ['2.9.10', '2.12.9', '2.12.10', '2.14.1', '2.14.2', '2.15.1'];
  expect(versions.filter((version) => checkNatsVersion(version).length > 0)).toEqual(['2.9.10', '2.12.9', '2.14.1']);
});
