import { AtomTable } from './atom-table.js';
import { generate } from './generate.js';
import { createRng } from './rng.js';

function generateSimilarities(count: number, seed = 1): string[] {
  const table = new AtomTable();
  generate(table, count, createRng(seed));
  return table.listCandidates([table.find('Similarity'), undefined, undefined]).map(({ metta }) => metta);
}

describe('generate', () => {
  it.each([1, 2, 31, 32, 33, 1000])('creates exactly %i different similarities', (count) => {
    expect(new Set(generateSimilarities(count)).size).toBe(count);
  });

  it('creates the same knowledge base for the same seed, and a different one for another seed', () => {
    expect(generateSimilarities(500)).toEqual(generateSimilarities(500));
    expect(generateSimilarities(500, 2)).not.toEqual(generateSimilarities(500));
  });
});
