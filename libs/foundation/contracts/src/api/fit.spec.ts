import { softwareVersion } from '../index.js';
import { checkFit } from './fit.js';

const now = 600_000;
const [major, minor = 0] = softwareVersion.split('.').map(Number);

it('accepts a machine whose clock differs by five minutes, and no more', () => {
  const check = (clock: number) => () => checkFit({ clock, version: softwareVersion }, now);
  for (const sign of [1, -1]) {
    expect(check(now + sign * 300_000)).not.toThrow();
    expect(check(now + sign * 300_001)).toThrow(/has the time .*, and the cluster 1970-01-01T00:10/);
  }
});

it('accepts a machine with the next release, but not one that is two releases apart', () => {
  const check = (version: string) => () => checkFit({ clock: now, version }, now);
  expect(check(`${major}.${minor + 1}.0`)).not.toThrow();
  for (const version of [`${major}.${minor + 2}.0`, 'unknown'])
    expect(check(version)).toThrow(`"${version}", and the cluster ${softwareVersion}`);
});

it('refuses a machine with a version before 0.3.0', () => {
  expect(() => checkFit({ clock: now, version: '0.2.0' }, now)).toThrow(`"0.2.0", and the cluster ${softwareVersion}`);
});
