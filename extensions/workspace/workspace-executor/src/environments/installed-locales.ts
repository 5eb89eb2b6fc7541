import type { Variables } from '@das/contracts';
import { isLocaleInstalled } from '@das/environments';
import type { JobId } from '@das/kernel';
import { fitLocale, listLocales } from '@das/transfer-folders';
import { LRUCache } from 'lru-cache';
import { createRefusal } from './manifest-checker.js';

/** Far more jobs than have a part on one node at the same time. */
const jobsMax = 4_096;

async function listInstalled(variables: Variables): Promise<string[]> {
  const locales = listLocales(variables);
  const answers = await Promise.all(locales.map((locale) => isLocaleInstalled(locale, variables['LOCPATH'])));
  return locales.filter((_, at) => answers[at]);
}

/** Returns the note for a node on which a locale replaces the submitter's. It fits one line of a terminal. */
export const formatLocaleNote = (node: string, substitute: string): string =>
  `${node} uses its own programs and the locale ${substitute}; sorting can differ`;

/** Adapts the locale of jobs to this machine, if they use its programs. Each job looks once, so a new locale needs no restart. */
export class InstalledLocales {
  readonly #byJob = new LRUCache<JobId, string[], Variables>({
    max: jobsMax,
    fetchMethod: (_job, _stale, { context }) => listInstalled(context),
  });

  /**
   * Returns the variables that must change, and the locale that replaces a missing one.
   * @throws NodeIncompatibleError if none can replace it; Error if no process can start.
   */
  async fit(job: JobId, variables: Variables): Promise<{ replaced: Variables; substitute: string | undefined }> {
    const fit = fitLocale(variables, await this.#byJob.forceFetch(job, { context: variables }));
    if (!('lacking' in fit)) return fit;
    throw createRefusal(
      `it lacks your locale ${fit.lacking}, so its programs could damage text`,
      'To use this node, install that locale there. If your files are plain ASCII, you can set LC_ALL=C instead',
    );
  }
}
