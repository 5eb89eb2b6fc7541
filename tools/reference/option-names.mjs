// Generates the lists of options that follow from their traits.
import { jobOptionsSchema } from '../../libs/foundation/contracts/dist/job-options.js';
import { optionTraits } from '../../libs/foundation/contracts/dist/values/option.js';

const listNames = (trait) =>
  Object.entries(jobOptionsSchema.shape).flatMap(([name, { traits }]) => (traits.includes(trait) ? name : []));

export function formatOptionNames() {
  const table = Object.fromEntries(optionTraits.map((trait) => [trait, listNames(trait)]));
  return `// \`node tools/generate-docs.mjs\` generates this file, because clients must not create the schemas of the options.

/** The options of a job by their traits, which option.ts describes. */
export const optionsWith = ${JSON.stringify(table)} as const;

export type PoolOptionName = (typeof optionsWith.ofPool)[number];
export type PoolJobOptionName = (typeof optionsWith.ofPoolJob)[number];
`;
}
