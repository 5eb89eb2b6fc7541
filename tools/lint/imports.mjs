// Checks the imports below the current folder against import-rules.mjs, and prints each violation with its rule.
import { cruise } from 'dependency-cruiser';
import { globSync } from 'tinyglobby';
import { productRules, testPath, testRules } from './import-rules.mjs';

const options = {
  validate: true,
  outputType: 'err-long',
  parser: 'tsc',
  tsPreCompilationDeps: true,
  skipAnalysisNotInRules: true,
  // The libraries of this repository then look like all other packages.
  preserveSymlinks: true,
  doNotFollow: { path: 'node_modules|/dist/' },
};
const resolution = { exportsFields: ['exports'], conditionNames: ['import', 'require', 'node', 'default'] };

const files = globSync('{apps,bench,e2e,extensions,libs,sdk,tools}/**/*.{ts,tsx,mjs,cjs}', {
  ignore: '**/{dist,node_modules}/**',
});
const isProduct = (file) =>
  /^(?:apps|libs|(?:libs|extensions)\/[^/]+|sdk|tools)\/[^/]+\/src\//.test(file) && !new RegExp(testPath).test(file);

async function check(entries, forbidden) {
  const { output, exitCode } = await cruise(entries, { ...options, ruleSet: { forbidden } }, resolution);
  if (exitCode === 0) return;
  console.error(output);
  process.exitCode = 1;
}

const others = files.filter((file) => !isProduct(file));
await check(files.filter(isProduct), productRules);
await check(others, testRules);
