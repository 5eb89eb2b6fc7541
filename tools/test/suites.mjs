// Finds the test files and reads what they declare. A suite is a file, or a variant of it such as `e2e/src/cli/exec.spec.ts@split`.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './needs.mjs';

/** The tiers, from the one that runs most often. */
export const tiers = ['fast', 'ci', 'release', 'systems'];

/** The variables that make a variant of an end-to-end file. */
export const variants = { split: { DAS_E2E_PROCESSES: 'split' }, mqtt: { DAS_TEST_BUS: 'mqtt' } };

const read = (file) => readFileSync(join(root, file), 'utf8');

/** Returns the text after `@name` in a comment line of its own. */
const readTag = (text, name) => new RegExp(`^(?://|#) @${name}(?: (.*))?$`, 'm').exec(text)?.[1];

/** Returns the needs without which a file cannot be loaded. */
export const parseNeeds = (text) => readTag(text, 'needs')?.split(' ') ?? [];

/**
 * Returns the suites of one file.
 * @throws Error if the file declares something that would keep it from running.
 */
export function parseSuites(file, text, project) {
  const isEndToEnd = project === 'e2e';
  const tier = readTag(text, 'tier') ?? (isEndToEnd ? undefined : 'fast');
  if (!tiers.includes(tier)) throw new Error(`${file} must begin with "// @tier" and one of: ${tiers.join(', ')}`);
  const also = readTag(text, 'also')?.split(' ') ?? [];
  if (also.some((name) => !isEndToEnd || !Object.hasOwn(variants, name)))
    throw new Error(`${file}: "@also" is for end-to-end files, and takes: ${Object.keys(variants).join(', ')}`);
  const suite = {
    file,
    project,
    isIsolated: /^\/\/ @isolated\b/m.test(text),
    pool: /ForTests\(shared\.(\w+)\)/.exec(text)?.[1],
    needs: parseNeeds(text),
  };
  const others = also.map((variant) => ({
    ...suite,
    name: `${file}@${variant}`,
    tier: tier === 'fast' ? 'ci' : tier,
    variant,
  }));
  return [{ ...suite, name: file, tier }, ...others];
}

/** Suites of the same kind can run in one process, which then loads Nest, zod and the contracts only once. */
export const getKind = ({ file, project, variant }) =>
  file.endsWith('.ts') ? project + (variant ? `@${variant}` : '') : file;

/** Yields the test files below a folder, each with the folder of its Nx project. */
function* listFiles(folder, outer) {
  const manifest = join(folder, 'package.json');
  const project = existsSync(join(root, manifest)) && 'nx' in JSON.parse(read(manifest)) ? folder : outer;
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (/^(?:node_modules|dist|coverage|\..*)$/.test(entry.name)) continue;
    if (entry.isDirectory()) yield* listFiles(path, project);
    else if (/\.spec\.(?:ts|mjs)$/.test(path) || isUnitTestOfPython(path)) yield [path, project];
  }
}

/** The other tests of Python use pytest and a cluster. End-to-end files run them. */
const isUnitTestOfPython = (path) => /\/test_\w+\.py$/.test(path) && readTag(read(path), 'tier') !== undefined;

/** Returns all suites of the repository, sorted by name. */
export function listSuites() {
  const suites = [...listFiles('.', '.')].flatMap(([file, project]) => parseSuites(file, read(file), project));
  return suites.sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Returns the suites whose name contains one of the texts. A variant counts only if the text names it. */
export const matchSuites = (suites, texts) =>
  suites.filter(({ name, variant }) => texts.some((text) => name.includes(text) && (!variant || text.includes('@'))));

/** Returns the needs that the suites name, in their own files or in the test code that they import. */
export function listNeeds(suites) {
  const files = new Set(suites.map(({ file }) => file));
  const names = suites.flatMap(({ needs, variant }) => (variant === 'mqtt' ? [...needs, 'mosquitto'] : needs));
  for (const file of files) {
    const text = read(file).replaceAll(/^\s*(?:\/\/|\/?\*).*/gm, '');
    for (const [, list] of text.matchAll(/\bneeds\(('[^)]*)\)/g)) names.push(...list.match(/(?<=')[\w-]+(?=')/g));
    if (text.includes("from '@das/testing'")) files.add('libs/testing/src/index.ts');
    for (const [, path] of text.matchAll(/(?:from|import) '(\.[^']+)\.js'/g)) {
      const imported = `${join(dirname(file), path)}.ts`;
      if (existsSync(join(root, imported))) files.add(imported);
    }
  }
  return [...new Set(names)];
}
