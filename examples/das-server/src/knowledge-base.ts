import { readFileSync } from 'node:fs';
import { AtomTable } from './core/atom-table.js';
import { generate, similaritiesMax } from './core/generate.js';
import { parseMetta } from './core/metta.js';
import { createRng } from './core/rng.js';

export interface Contents {
  /** MeTTa files. */
  readonly files: readonly (string | URL)[];
  /** Number of Similarity links to generate. 0: none. */
  readonly similarities: number;
  readonly seed: number;
}

/**
 * Creates a table with the atoms of all files and the generated atoms.
 * @throws MettaSyntaxError, or the error of a file that cannot be read.
 */
export function buildTable({ files, similarities, seed }: Contents): AtomTable {
  const table = new AtomTable();
  for (const file of files) {
    for (const expression of parseMetta(readFileSync(file, 'utf8'))) table.add(expression);
  }
  if (similarities > 0) generate(table, similarities, createRng(seed));
  return table;
}

/** Adds Similarity links to the table while the process runs, as the writers of a live server do. */
export function startGrowth(table: AtomTable, linksPerSecond: number): void {
  let added = 0;
  const timer = setInterval(() => {
    added += 1;
    table.add(['Similarity', `"new${added}"`, `"new${added + 1}"`]);
    if (added === similaritiesMax) clearInterval(timer);
  }, 1_000 / linksPerSecond).unref();
}
