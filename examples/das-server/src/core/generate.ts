import type { AtomTable } from './atom-table.js';
import type { Rng } from './rng.js';

const consonants = 'bdfghjklmnprstv';
const vowels = 'aeiou';
const syllableCount = consonants.length * vowels.length;
/** Number of names with four syllables. */
const nameCount = syllableCount ** 4;
/** Step between two names. It is coprime to `nameCount` (= 3^4 · 5^8), so every name is used once, in an irregular order. */
const nameStride = 7_368_787;
const conceptsMin = 8;
const similaritiesPerConcept = 4;

/** Maximum number of similarities for `generate`. Up to this number, all concepts have different names. */
export const similaritiesMax = 2_000_000;

/**
 * Adds a synthetic knowledge base. It has exactly `similarities` Similarity links. They connect pairs of concepts in both directions. There
 * are a quarter as many concepts as these links. Each concept except the first inherits from an earlier one. The same seed creates the same
 * knowledge base.
 */
export function generate(table: AtomTable, similarities: number, rng: Rng): void {
  const count = Math.max(conceptsMin, Math.ceil(similarities / similaritiesPerConcept));
  const concepts = Array.from({ length: count }, (_, index) => `"${createName(index)}"`);
  addTaxonomy(table, concepts, rng);
  addSimilarities(table, concepts, similarities, rng);
}

function addTaxonomy(table: AtomTable, concepts: readonly string[], rng: Rng): void {
  concepts.forEach((concept, index) => {
    if (index > 0) table.add(['Inheritance', concept, pick(concepts, index, rng)]);
  });
}

function addSimilarities(table: AtomTable, concepts: readonly string[], wanted: number, rng: Rng): void {
  const goal = table.expressionCount + wanted;
  // A repeated pair adds nothing, so the loop continues until there are enough links. This always ends: the smallest knowledge base has
  // 8 concepts with 56 possible links and needs at most 32 of them.
  while (table.expressionCount < goal) {
    const one = pick(concepts, concepts.length, rng);
    const other = pick(concepts, concepts.length, rng);
    if (one === other) continue;
    table.add(['Similarity', one, other]);
    if (table.expressionCount < goal) table.add(['Similarity', other, one]);
  }
}

/** Returns a random concept from the first `count`. */
function pick(concepts: readonly string[], count: number, rng: Rng): string {
  const concept = concepts[Math.floor(rng() * count)];
  if (concept === undefined) throw new RangeError(`no concept among the first ${count}`);
  return concept;
}

/** Returns a pronounceable name that is different for every index. */
function createName(index: number): string {
  let rest = (index * nameStride) % nameCount;
  let name = '';
  for (let i = 0; i < 4; i++) {
    const syllable = rest % syllableCount;
    name += consonants.charAt(Math.floor(syllable / vowels.length)) + vowels.charAt(syllable % vowels.length);
    rest = Math.floor(rest / syllableCount);
  }
  return name;
}
