import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startLimitMs } from '@das/kernel';

/** The program `locale` of a conda environment could belong to another C library. */
const systemPath = '/usr/bin:/bin:/run/current-system/sw/bin';

/** Lets the C library load a locale, because it accepts several spellings of a name. @throws Error if no process can start. */
export async function isLocaleInstalled(locale: string, LOCPATH?: string): Promise<boolean> {
  const env = { PATH: systemPath, LC_ALL: locale, LOCPATH };
  try {
    const { stderr } = await promisify(execFile)('locale', ['charmap'], { env, cwd: '/', timeout: startLimitMs });
    return stderr === '';
  } catch (error) {
    // musl has no such program, and reads all text as UTF-8.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return locale === 'C.UTF-8';
    throw error;
  }
}
