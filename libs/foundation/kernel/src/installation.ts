/*
 * Finds the files of a clone or of the package, which have the same paths. Other modules must not use their own URL for this, because the
 * bundle moves them to `dist/`.
 */

/** Only the bundle defines this constant (tools/package/vite.config.mjs). */
declare const DAS_IS_BUNDLE: true | undefined;
const isBundle = typeof DAS_IS_BUNDLE !== 'undefined';

/** The compiled programs that run in their own process or thread. The bundle of each one is `dist/NAME.js`. */
export const programs = {
  node: 'apps/node/dist/main.js',
  'archive-worker': 'libs/jobs/bundles/dist/archive/archive-worker.js',
} as const;

/** Returns the absolute path of a file or folder. `path` begins at the root of the installation, such as `sdk/python`. */
export const locateFile = (path: string): string =>
  decodeURIComponent(new URL((isBundle ? '../' : '../../../../') + path, import.meta.url).pathname);

/** Returns the absolute path of the main script of a program. */
export const locateProgram = (name: keyof typeof programs): string =>
  locateFile(isBundle ? `dist/${name}.js` : programs[name]);
