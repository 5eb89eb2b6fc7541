// The rules of oxlint that keep time, random values, I/O and schemas out of code that must work without them.
import { compositionRoot, page, projects, tests } from '../boundaries.mjs';

/**
 * Imports that provide times and random values. They are forbidden, because projects must use the Clock port and `createId` of `libs/foundation/platform`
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
  message: 'Only libs/foundation/platform may import this: use a `Clock`, an `Rng`, `createId` or the environment.',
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
  message: 'Only libs/foundation/platform may read the environment: use `env` or `loadConfig`.',
};

/** Matches the values that the code in `src/core` may import from `contracts`. The code gets all other values as arguments. */
const coreValues =
  '^(?:limits|Fault|mayRunAgain|canHaveEffects|confinesWorkers|subtractRanges|phaseIndex|instanceReportEveryMs|timelineLimits|nodeStatisticsLimits|hasNodeStatistics|(?:divide|summarize)Shares|backlogMsMin|file(?:Extent|Message)(?:Bytes|Paths)|filePathCharsMax|\\w+DowntimePeriods|\\w+Transitions|formatPartId|nameItem|describePart|parsePartId|stopGraceMs|effectsSilenceMs|endsEarly|endlessGraceMs|createCancelFailure|isFinalStep|isJobEnded|settingNames|isOutdated|isPermitted|isWithheld|getHostSlots|listWantedHosts|isAvailable|mayOverlap|countNeededSlots|countTolerated|fitsAnySlot|getMode|isSandboxed|matchesPart|languages|hasTrait|(?:find|detect)Language|listExtensions|describeInterrupted|describeUncertain|inDoubtFailure|includesItem|(?:merge|subtract|toItem)Ranges|getOpenInput|getOwner|isLargeEnough|explainNoneFits|appendHint|annotate(?:Option|Amount)|(?:has|join)Annotations?|listOutages|reword|onlyHostsHint|formatList|shortenList|temporaryLabel|sshLabel|explainPause|lacksNodes|calculateStartGapMs|listQuotas|inheritedAt|joinsQuota|has(?:Shared)?Limit|findLine|describeQuota|explainDelay|countUsedRetries|isAsleep|namesNodes|nodeLimitNames|benignEndReasons|toLabelledNode|waitingJobsMax|metricLimits|otherLabel|durationBoundsMs|knowsOptions|listNewOptions|getKeyHash|findPlace|divideSlots|slotStep|TakenPlaces|count(?:Running(?:Calls|Items)|StartableItems)|batchFailuresMax|toAttemptKey|(?:locale|surrounding)Variables|AttemptLister)$';

/** Matches the values that the web page may import from `contracts` and `client`. Their files must not create schemas. */
const pageValues =
  '^(formatBytes|formatCount|formatNumber|removeDuplicates|succeeds|formatInstances|dropMissingInstances|describeMissingService|describeRepeated|describeWaiting|summarizeServices|formatDuration|formatShellWords|getErrorMessage|tryOr|updateDowntimePeriods|optionGroups|buildOptions|formatOptions|parseOption|describeOptionText|toOptionArguments|toHttpRequest|toCommandOutcome|describeSurroundings|getMode|isSandboxed|matchesPart|hasTrait|(?:find|default)Language|hasNodeStatistics|describeInterrupted|describeUncertain|NodeClient|ProblemError)$';

/** Returns the rule that permits only types and the values `names` from the packages that match `regex`. */
const limitValues = (regex, names, message) => [
  'error',
  { patterns: [{ regex, allowTypeImports: true, allowImportNamePattern: names, message }] },
];

const sources = Object.keys(projects).map((project) => `${project}/src/**/*.ts`);
const testFiles = tests.map((name) => `**/${name}`);
const allGlobals = [...clockGlobals, ...worldGlobals];
const usePort = 'Only libs/foundation/platform may use this: use a port or an argument.';
const freeGlobals = { 'no-restricted-globals': 'off', 'no-restricted-properties': 'off' };

/** The overrides of the lint configuration. If several apply to a file, the last one takes precedence. */
export const purityRules = [
  {
    files: sources,
    excludeFiles: [compositionRoot],
    // The rules for imports cannot check a computed name.
    rules: { 'import/no-dynamic-require': ['error', { esmodule: true }] },
  },
  {
    files: sources,
    // The adapter of memberlist has its own clock, random values and sockets, because that library must not import `libs/foundation/platform`.
    excludeFiles: ['libs/foundation/platform/**', 'libs/cluster/memberlist/src/nodejs/**', ...testFiles],
    rules: {
      'no-restricted-imports': ['error', { paths: impureImports }],
      'no-restricted-globals': ['error', ...forbidGlobals(clockGlobals, usePort)],
      'no-restricted-properties': ['error', ...impureProperties, environment],
    },
  },
  {
    files: ['libs/foundation/{kernel,contracts}/src/**/*.ts'],
    excludeFiles: testFiles,
    rules: { 'no-restricted-globals': ['error', ...forbidGlobals(allGlobals, usePort)] },
  },
  {
    files: ['{libs,extensions}/*/*/src/core/**/*.ts'],
    excludeFiles: testFiles,
    rules: {
      'no-restricted-imports': limitValues('^@das/contracts(?:/|$)', coreValues, 'A core must not import schemas.'),
      'no-restricted-globals': [
        'error',
        ...forbidGlobals(allGlobals, 'A core is deterministic and does no I/O: pass this as an argument.'),
      ],
      'oxc/no-async-await': 'error',
    },
  },
  {
    files: [`${page.project}/src/**/*.{ts,tsx}`],
    excludeFiles: testFiles,
    rules: { 'no-restricted-imports': limitValues('^@das/', pageValues, 'The page must not import schemas.') },
  },
  { files: ['libs/testing/src/**/*.ts', 'tools/{simulator,reliability}/src/**/*.ts'], rules: freeGlobals },
];
