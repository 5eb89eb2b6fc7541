import { z } from 'zod';

/** Languages of scripts. */
export const languages = ['python', 'javascript', 'command'] as const;
export const languageSchema = z.enum(languages).describe('python; javascript: also TypeScript; command: any program');
export type Language = z.infer<typeof languageSchema>;

/** Languages whose code may be a bundle of files. */
export const bundleLanguages = ['python', 'javascript'] as const satisfies readonly Language[];

/** Extensions of file names by language. */
export const languageExtensions: Readonly<Record<Language, readonly string[]>> = {
  python: ['py'],
  javascript: ['js', 'mjs', 'cjs', 'ts', 'mts', 'cts'],
  command: [],
};

/** Returns the language for the extension of a file name, or undefined if the extension is unknown. */
export function detectLanguage(filename: string): Language | undefined {
  const ending = /\.([a-z]+)$/i.exec(filename)?.[1]?.toLowerCase() ?? '';
  return languages.find((language) => languageExtensions[language].includes(ending));
}
