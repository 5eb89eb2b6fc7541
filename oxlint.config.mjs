// Oxlint does not find a JavaScript configuration by itself. Call it with `-c oxlint.config.mjs`.
import { page, tests } from './tools/boundaries.mjs';
import { exemptFiles, serviceFolders } from './tools/lint/no-extension.mjs';
import { purityRules } from './tools/lint/purity-rules.mjs';

const setRules = (level, names) => Object.fromEntries(names.map((name) => [name, level]));
const testFiles = tests.map((name) => `**/${name}`);

/** The rules for all files. They need no types. */
const commonRules = {
  ...setRules('error', [
    'das/one-statement',
    'eqeqeq',
    'no-array-constructor',
    'no-unused-expressions',
    'no-unused-vars',
    'no-var',
    'prefer-const',
    'prefer-rest-params',
    'prefer-spread',
    'typescript/ban-ts-comment',
    'typescript/no-duplicate-enum-values',
    'typescript/no-empty-object-type',
    'typescript/no-explicit-any',
    'typescript/no-extra-non-null-assertion',
    'typescript/no-misused-new',
    'typescript/no-namespace',
    'typescript/no-non-null-asserted-optional-chain',
    'typescript/no-require-imports',
    'typescript/no-this-alias',
    'typescript/no-unnecessary-type-constraint',
    'typescript/no-unsafe-declaration-merging',
    'typescript/no-unsafe-function-type',
    'typescript/no-wrapper-object-types',
    'typescript/prefer-as-const',
    'typescript/prefer-namespace-keyword',
    'typescript/triple-slash-reference',
  ]),
  'object-shorthand': ['error', 'properties'],
};

/** The rules that tests need not follow. Jest's matchers and mocks have the type `any`, and a whole test suite is one function. */
const productRules = {
  'languages/no-names': 'error',
  ...setRules('error', [
    'typescript/no-unsafe-argument',
    'typescript/no-unsafe-assignment',
    'typescript/no-unsafe-call',
    'typescript/no-unsafe-member-access',
    'typescript/no-unsafe-return',
    'typescript/unbound-method',
  ]),
  'max-lines': ['error', { max: 300, skipBlankLines: true, skipComments: true }],
  'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }],
};

/**
 * The rules for all TypeScript files. Two common rules are missing on purpose:
 * - `consistent-type-imports` does not know that Nest needs injected classes at run time. Its fix would break the services.
 * - `require-await` would forbid `async` functions that only convert a thrown error to a rejection, which the ports require.
 */
const typeScriptRules = {
  ...setRules('error', [
    'no-console',
    'typescript/await-thenable',
    'typescript/consistent-type-exports',
    'typescript/no-array-delete',
    'typescript/no-base-to-string',
    'typescript/no-duplicate-type-constituents',
    'typescript/no-floating-promises',
    'typescript/no-for-in-array',
    'typescript/no-implied-eval',
    'typescript/no-misused-promises',
    'typescript/no-redundant-type-constituents',
    'typescript/no-unnecessary-type-assertion',
    'typescript/no-unsafe-enum-comparison',
    'typescript/no-unsafe-unary-minus',
    'typescript/only-throw-error',
    'typescript/prefer-promise-reject-errors',
    'typescript/restrict-plus-operands',
  ]),
  'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_', caughtErrors: 'none' }],
  'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
  'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
};

export default {
  plugins: ['typescript', 'react', 'import', 'oxc'],
  jsPlugins: [
    'eslint-plugin-regexp',
    './tools/lint/one-statement.mjs',
    './tools/lint/language-traits.mjs',
    './tools/lint/no-extension.mjs',
  ],
  categories: { correctness: 'off' },
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  env: { node: true },
  ignorePatterns: ['.ci/'],
  rules: commonRules,
  overrides: [
    { files: ['**/*.{ts,tsx}'], rules: typeScriptRules },
    {
      files: ['**/*.{ts,tsx}'],
      excludeFiles: [...testFiles, '{libs/testing,tools/simulator,tools/reliability,e2e,bench}/**'],
      rules: productRules,
    },
    { files: [`${page.project}/**`], rules: setRules('error', ['react/rules-of-hooks', 'react/exhaustive-deps']) },
    // Most regular expressions process text from outside. An expression that backtracks can block the whole process. Tests and tools process
    // only their own text, so they are exempt.
    {
      files: ['{apps,libs,libs/*,extensions/*,sdk,tools}/*/{src,nodejs}/**/*.{ts,js,mjs}'],
      excludeFiles: testFiles,
      rules: {
        'regexp/no-super-linear-backtracking': ['error', { report: 'potential' }],
        'regexp/no-super-linear-move': ['error', { report: 'potential' }],
      },
    },
    {
      files: serviceFolders.map((folder) => `${folder}/**`),
      excludeFiles: [...testFiles, ...exemptFiles],
      rules: { 'extension/no-mention': 'error' },
    },
    { files: ['**/*.cjs'], rules: { 'typescript/no-require-imports': 'off' } },
    ...purityRules,
  ],
};
