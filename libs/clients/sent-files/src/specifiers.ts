import { isBuiltin } from 'node:module';

const importPattern =
  /(?:\b(?:from|import)|\b(?:import|require|require\.resolve|meta\.resolve)\s*\()\s*['"`]([^'"`\s]+)['"`]/g;
/** Lines of comments, and imports that disappear with the types. */
const skippedPattern = /^[ \t]*(?:\/\/|\* ).*|\b(?:import|export)\s+type\s[\w\s{},*$]+['"][^'"]+['"]/gm;

/** Returns what the text of a module imports, without the built-in modules. */
export const listSpecifiers = (text: string): string[] =>
  [...text.replace(skippedPattern, '').matchAll(importPattern)]
    .map(([, specifier = '']) => specifier)
    .filter((specifier) => specifier !== 'das' && !isBuiltin(specifier));
