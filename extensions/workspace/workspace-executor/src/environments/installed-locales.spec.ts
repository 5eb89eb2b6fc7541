import { execFileSync } from 'node:child_process';
import type { JobId } from '@das/kernel';
import { InstalledLocales } from './installed-locales.js';

const fit = (variables: Record<string, string>) => new InstalledLocales().fit('j-1' as JobId, variables);

it.each(['LANG', 'LC_ALL', 'LC_PAPER'])(
  'lets sed read whole characters if the locale in %s is missing',
  async (name) => {
    const variables = { LANG: 'C.UTF-8', [name]: 'xx_XX.UTF-8' };
    const cut = (env: object): string =>
      execFileSync('/bin/sed', ['-E', String.raw`s/^(..).*/\1/`], {
        env: { ...env },
        input: 'Müller',
        encoding: 'utf8',
      });

    const { replaced, substitute } = await fit(variables);

    expect(cut(variables)).not.toBe('Mü');
    expect(cut({ ...variables, ...replaced })).toBe('Mü');
    expect(substitute).toBe('C.UTF-8');
  },
);

it('keeps a locale that the machine has, in any spelling', async () =>
  expect(await fit({ LANG: 'C.utf8' })).toEqual({ replaced: {} }));

it('refuses a job whose character set the machine lacks', () =>
  expect(fit({ LANG: 'xx_XX.ISO-8859-1' })).rejects.toThrow('it lacks your locale xx_XX.ISO-8859-1'));
