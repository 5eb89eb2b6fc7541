// What a test can ask of the test run. The environment of Jest in tools/test implements it. Outside Jest, the functions do nothing.

type CleanUp = () => unknown;
type Explain = () => string | Promise<string>;

interface TestRun {
  readonly seed: number;
  needs(names: readonly string[]): void;
  needsAbility(name: string, isThere: boolean): void;
  afterFile(work: CleanUp): void;
  afterLastFile(work: CleanUp): void;
  explainFailures(explain: Explain): void;
}

const run = (globalThis as { dasTestRun?: TestRun }).dasTestRun;

/** The seed of all random tests in this run. fast-check uses it already. */
export const testSeed = run?.seed ?? 1;

/**
 * Skips the current file, `describe` or test if the machine lacks one of these programs. In CI, that fails the run.
 * In a hook, it skips the tests of that hook, and the hooks after them still run.
 * The names are keys of the table in tools/test/needs.mjs. Write them as literals, because the runner reads them to install the programs.
 */
export const needs = (...names: string[]): void => run?.needs(names);

/** Like {@link needs}, for something that no package can add to a machine, such as "a writable cgroup". */
export const needsAbility = (name: string, isThere: boolean): void => run?.needsAbility(name, isThere);

/** Calls `work` after the current file and its hooks. Unlike `afterAll`, this function can be called in a test. */
export const afterFile = (work: CleanUp): void => run?.afterFile(work);

/** Calls `work` after the last of the files that share this sandbox. */
export const afterLastFile = (work: CleanUp): void => run?.afterLastFile(work);

/** Adds a text, such as the end of a log, to each failure until the end of the current file. */
export const explainFailures = (explain: Explain): void => run?.explainFailures(explain);
