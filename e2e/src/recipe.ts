import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repository } from './harness.js';

/** A command of a recipe, and the standard output that the recipe shows. */
export interface RecipeStep {
  readonly command: string;
  readonly output: string;
}

const sections = readFileSync(join(repository, 'docs/recipes.md'), 'utf8').split(/^## /m).slice(1);

/** The titles of all recipes, in the order of the document. */
export const recipeTitles = sections.map((section) => section.slice(0, section.indexOf('\n')));

/** Writes the scripts of a section in docs/recipes.md to `folder`, and returns its commands. */
export async function readRecipe(title: string, folder: string): Promise<RecipeStep[]> {
  const section = sections[recipeTitles.indexOf(title)];
  if (section === undefined) throw new Error(`docs/recipes.md has no recipe "${title}"`);
  const steps: RecipeStep[] = [];
  for (const [, code = ''] of section.matchAll(/^```\w*\n(.*?)^```$/gms)) {
    const name = /^(?:#|\/\/) (\S+)\n/.exec(code)?.[1];
    if (name !== undefined) await writeFile(join(folder, name), code);
    for (const block of code.split(/^\$ /m).slice(1)) {
      // A command ends at the first line break that does not follow a backslash.
      const end = block.search(/(?<!\\)\n/) + 1;
      steps.push({ command: block.slice(0, end).trim(), output: block.slice(end) });
    }
  }
  return steps;
}
