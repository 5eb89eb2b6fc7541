// Converts the tables of boundaries.mjs to lint rules.
import { compositionRoot, folders, inTests, page, projects, tests } from './boundaries.mjs';

const escapeRegExp = (name) => name.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
const toPackagePattern = (name) =>
  name.endsWith('/*') ? `${escapeRegExp(name.slice(0, -1))}` : `${escapeRegExp(name)}(?:$|/)`;

/** Returns the patterns of `no-restricted-imports` that forbid every import except those in `allowed`. */
function createImportPatterns(allowed, where) {
  const das = allowed.das.map(escapeRegExp).join('|');
  const npm = allowed.npm.map(toPackagePattern).join('|');
  const patterns = [
    {
      regex: das === '' ? '^@das/' : `^@das/(?!(?:${das})(?:$|/))`,
      message: `${where} may import ${allowed.das.map((d) => `@das/${d}`).join(', ') || 'no @das/* package'}.`,
    },
    {
      regex: `^(?!\\.|@das/|node:${npm === '' ? '' : `|${npm}`})`,
      message: `${where} may import these packages: ${allowed.npm.join(', ') || 'none'}.`,
    },
    {
      regex: '^\\.{1,2}/(?:.*/)?(?:src|dist|libs|apps|node_modules)/',
      message: 'Import other projects by package name, not by path.',
    },
  ];
  if (!allowed.testing)
    patterns.push({
      regex: '^(?:@das/[\\w-]+|\\.[\\w./-]*)/testing(?:$|/)',
      message: 'Only tests and the simulator may import from a folder `testing`.',
    });
  if (!allowed.node)
    patterns.push({ regex: '^node:', message: `${where} does no I/O, so it must not import Node.js built-ins.` });
  return patterns;
}

/**
 * Imports that provide times and random values. They are forbidden, because projects must use the Clock port and `createId` of `libs/platform`
 * instead.
 */
const impureImports = [
  { name: 'node:crypto', importNames: ['randomUUID', 'randomBytes', 'randomInt', 'getRandomValues', 'webcrypto'] },
  { name: 'node:timers' },
  { name: 'node:timers/promises' },
  { name: 'node:process', importNames: ['env'] },
  { name: 'node:perf_hooks', importNames: ['performance'] },
].map((path) => ({
  ...path,
  message: 'Only libs/platform may import this: use a `Clock`, an `Rng`, `createId` or the environment.',
}));

const clockGlobals = ['Date', 'setTimeout', 'setInterval', 'performance', 'crypto'];
const worldGlobals = [
  'process',
  'console',
  'fetch',
  'Buffer',
  'setImmediate',
  'queueMicrotask',
  'globalThis',
  'require',
];
const forbidGlobals = (names, message) => names.map((name) => ({ name, message }));

const impureProperties = [
  { object: 'Math', property: 'random', message: 'Use an `Rng`.' },
  ...clockGlobals.map((property) => ({
    object: 'globalThis',
    property,
    message: 'Use a `Clock`, an `Rng` or `createId`.',
  })),
];
const environment = {
  object: 'process',
  property: 'env',
  message: 'Only libs/platform may read the environment: use `env` or `loadConfig`.',
};

const dynamicImport = [
  {
    selector: 'ImportExpression:not([source.type="Literal"])',
    message: `Only ${compositionRoot} may load a module with a computed name.`,
  },
  {
    selector:
      'ImportExpression[source.value=/^@das\\u002Fapp-|^\\.{1,2}\\u002F(?:.*\\u002F)?(?:src|dist|libs|apps)\\u002F/]',
    message: `Only ${compositionRoot} may load other apps.`,
  },
];

const restrictImports = (patterns, paths) => ({
  'das/imports': ['error', { patterns, paths }],
});
const isPureLibrary = (project) => project === 'libs/kernel' || project === 'libs/contracts';

function createProjectBlocks(project, allowed) {
  const source = `${project}/src/**/*.ts`;
  const free = project === 'libs/platform';
  const outside = {
    files: [source],
    rules: restrictImports(createImportPatterns(allowed, project), free ? [] : impureImports),
  };
  if (free) return [outside];
  const globals = isPureLibrary(project) ? [...clockGlobals, ...worldGlobals] : clockGlobals;
  Object.assign(outside.rules, {
    'no-restricted-globals': [
      'error',
      ...forbidGlobals(globals, 'Only libs/platform may use this: use a port or an argument.'),
    ],
    'no-restricted-properties': ['error', ...impureProperties, environment],
    'das/syntax': ['error', ...dynamicImport],
  });
  return [outside];
}

/** Returns the rules for the folders of a project. Each folder may import only the other folders that the table lists. */
function createFolderBlocks([project, table]) {
  return Object.entries(table).map(([folder, allowed]) => {
    const others = Object.keys(table).filter((other) => other !== folder && !allowed.includes(other));
    const regex = `^(?:\\.\\./)+(?:${others.map(escapeRegExp).join('|')})/`;
    const message = `${project}/src/${folder} may import these folders: ${allowed.join(', ') || 'none'}.`;
    const rule = others.length === 0 ? 'off' : ['error', { patterns: [{ regex, message }] }];
    return { files: [`${project}/src/${folder}/**/*.ts`], rules: { 'das/folders': rule } };
  });
}

/** Matches the values that the code in `src/core` may import from `contracts` and `client`. The code gets all other values as arguments. */
const coreValues =
  '^(?:limits|timelineLimits|file(?:Block|Message)(?:Bytes|Paths)|filePathCharsMax|\\w+AwayPeriods|\\w+Transitions|formatPartId|nameItem|describePart|parsePartId|stopGraceMs|createCancelFailure|isFinalStep|isJobEnded|isPermitted|isWithheld|getHostSlots|listWantedHosts|isAvailable|mayOverlap|countNeededSlots|fitsAnySlot|getMode|hasBegunItems|getOpenInput|getOwner|isLargeEnough|explainNoneFits|appendHint|formatList|shortenList|temporaryLabel|explainPause|lacksNodes|calculateStartGapMs|namesNodes|nodeLimitNames|spareReasons|toLabelledNode|waitingJobsMax|knowsOptions|listNewOptions|toAttemptKey|AttemptLister)$';

/**
 * Returns the rules for the folder `src/core` of a project. Its code must not use I/O, a clock, random values or a package at run time. It
 * may import types from every library that the project may import.
 */
function createCoreBlock([project, { das }]) {
  const values = {
    regex: '^@das/contracts$',
    allowTypeImports: true,
    allowImportNamePattern: coreValues,
    message: 'A core may import only types and constants from contracts, not schemas.',
  };
  const types = {
    regex: '^@das/(?!kernel$|contracts$)',
    allowTypeImports: true,
    message: 'A core may import only types from this library.',
  };
  const globals = forbidGlobals([...clockGlobals, ...worldGlobals], 'A core is pure: pass this as an argument.');
  return {
    files: [`${project}/src/core/**/*.ts`],
    rules: {
      ...restrictImports(
        [...createImportPatterns({ das, npm: [], node: false }, `${project}/src/core`), values, types],
        [],
      ),
      'no-restricted-globals': ['error', ...globals],
      'no-restricted-properties': ['error', ...impureProperties],
      'das/syntax': [
        'error',
        { selector: 'ImportExpression', message: 'A core must not load modules.' },
        { selector: 'AwaitExpression', message: 'A core must not be asynchronous.' },
      ],
    },
  };
}

/** Matches the values that the web page may import from `contracts` and `client`. Their files must not create schemas. */
const pageValues =
  '^(formatBytes|formatDuration|formatShellWords|tryOr|updateAwayPeriods|optionGroups|buildOptions|formatOptions|parseOption|describeOptionText|toOptionArguments|toHttpRequest|toCommandOutcome|getMode|hasBegunItems|NodeClient|ProblemError)$';

/** Returns the rules of the web page. */
function createPageBlock({ project, npm }) {
  const values = {
    regex: '^@das/',
    allowTypeImports: true,
    allowImportNamePattern: pageValues,
    message: 'The page may import only types and a few pure functions, not schemas.',
  };
  const allowed = { das: ['kernel', 'contracts', 'client'], npm, node: false };
  return {
    files: [`${project}/src/**/*.{ts,tsx}`],
    excludeFiles: tests.map((name) => `**/${name}`),
    rules: restrictImports([...createImportPatterns(allowed, project), values], []),
  };
}

/** Returns the lint rules for test files. Tests may do I/O and use fixtures. They must import other projects by their package names. */
function createTestBlock([project, allowed]) {
  const das = [...new Set([...allowed.das, ...inTests.das])];
  return {
    files: tests.map((name) => `${project}/src/**/${name}`),
    rules: {
      ...restrictImports(
        createImportPatterns({ ...inTests, das, npm: [...allowed.npm, ...inTests.npm] }, `${project} (tests)`),
        [],
      ),
      'no-restricted-globals': 'off',
      'no-restricted-properties': 'off',
      'das/syntax': ['error', ...dynamicImport],
    },
  };
}

/**
 * Returns the overrides of the lint configuration. If several blocks apply to a file, the last one takes precedence. So the order is:
 * projects, cores, folders, exceptions, tests.
 */
export function createBoundaryConfigs() {
  return [
    ...Object.entries(projects).flatMap(([project, allowed]) => createProjectBlocks(project, allowed)),
    ...Object.entries(projects)
      .filter(([project]) => project.startsWith('libs/'))
      .map(createCoreBlock),
    ...Object.entries(folders).flatMap(createFolderBlocks),
    createPageBlock(page),
    { files: [compositionRoot], rules: { 'das/syntax': 'off' } },
    {
      files: ['libs/testing/src/**/*.ts', 'tools/{simulator,reliability}/src/**/*.ts'],
      rules: { 'no-restricted-globals': 'off', 'no-restricted-properties': 'off' },
    },
    {
      // This adapter has its own clock, random values and sockets, because `libs/memberlist` must not import `libs/platform`.
      files: ['libs/memberlist/src/nodejs/**/*.ts'],
      rules: {
        ...restrictImports(createImportPatterns(projects['libs/memberlist'], 'libs/memberlist'), []),
        'no-restricted-globals': 'off',
        'no-restricted-properties': 'off',
      },
    },
    ...Object.entries(projects).map(createTestBlock),
    {
      files: tests.map((name) => `**/${name}`),
      rules: { 'das/folders': 'off' },
    },
  ];
}
