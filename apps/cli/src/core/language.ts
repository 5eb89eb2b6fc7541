import { type Language, languageExtensions, detectLanguage, languages } from '@das/contracts';
import { UsageError } from './parse.js';

/**
 * Returns the language of a script. This is `given`, or if it is undefined, the language of the file extension.
 * @throws UsageError if the language is unknown.
 */
export function resolveLanguage(script: string, given: string | undefined): Language {
  if (given !== undefined) {
    const known = languages.find((language) => language === given);
    if (known !== undefined) return known;
    throw new UsageError(`unknown language ${JSON.stringify(given)}`, {
      field: '--set language',
      expected: languages.join(', '),
    });
  }
  const detected = detectLanguage(script);
  if (detected !== undefined) return detected;
  throw new UsageError(`cannot detect the language of ${script}`, {
    field: 'SCRIPT',
    expected: `a file with one of the extensions ${Object.values(languageExtensions)
      .flat()
      .map((extension) => `.${extension}`)
      .join(', ')}`,
    hint: `or specify the language: --set language=${languages.join('|')}`,
  });
}
