import type { JobSpec, Variables } from '@das/contracts';
import { Surroundings } from './surroundings.js';

const command = { language: 'command', command: { run: 'shell' } };
const sorting = { ...command, selectsLocale: true };
const fit = (job: object, surroundings?: Variables, explicit: Variables = {}) =>
  new Surroundings(async (locale) => locale === 'de_DE.UTF-8').fit(
    { ...job, options: { surroundings } } as JobSpec,
    explicit,
  );

describe('a sandbox', () => {
  it('has UTC unless its job has another zone', async () => {
    expect(await fit(command)).toEqual({ TZ: 'UTC' });
  });

  it('needs the file of a zone, except for Node.js', async () => {
    const zone = { TZ: 'Mars/Olympus' };
    await expect(fit({ language: 'python' }, zone)).rejects.toThrow('lacks your time zone Mars/Olympus');
    expect(await fit({ language: 'javascript' }, zone)).toEqual(zone);
    expect(await fit({ language: 'python' }, zone, { TZ: 'UTC' })).toEqual({ TZ: 'UTC' });
  });

  it.each([
    ['a script', { language: 'python' }, 'sv_SE.UTF-8', 'sv_SE.UTF-8'],
    ['a command that sorts', sorting, 'de_DE.UTF-8', 'de_DE.UTF-8'],
    ['a command that sorts', sorting, 'UTF-8', 'C.UTF-8'],
    ['another command', command, 'sv_SE.UTF-8', 'C.UTF-8'],
  ])('gives %s (%j) for %s the locale %s', async (_, job, LANG, expected) => {
    expect(await fit(job, { LANG })).toMatchObject({ LANG: expected });
  });

  it.each([
    [sorting, 'sv_SE.UTF-8'],
    [command, 'sv_SE.ISO-8859-1'],
  ])('refuses a command %j whose result needs the missing locale %s, until its hint is followed', async (job, LANG) => {
    await expect(fit(job, { LANG })).rejects.toMatchObject({ hint: expect.stringContaining('LC_ALL=C.UTF-8') });
    expect(await fit(job, { LANG }, { LC_ALL: 'C.UTF-8' })).toMatchObject({ LANG: 'C.UTF-8' });
  });
});
