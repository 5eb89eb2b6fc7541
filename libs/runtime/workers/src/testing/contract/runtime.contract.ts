/// <reference types="jest" />
import { type StartHarness, type RuntimeHarness, useWorkers } from '../runtime-harness.js';
import { runPart } from '../runtime-parts.js';
import type { FilterScripts, MapScripts, RuntimeScripts } from '../runtime-scripts.js';
import { failureRules } from './failing.contract.js';
import { inspectionRules } from './inspection.contract.js';
import { itemRules } from './items.contract.js';
import { leaseRules } from './lease.contract.js';
import { lockRules } from './locks.contract.js';
import { misbehaviourRules } from './misbehaving.contract.js';
import { resultRules } from './results.contract.js';
import { splitRules } from './split.contract.js';
import { stepRules } from './steps.contract.js';

/** The contract tests that a language cannot pass. The key is the title of the test, and the value is the reason. */
export type UnsupportedRules = Readonly<Record<string, string>>;
type Rules<Scripts> = (given: StartHarness, scripts: Scripts) => void;

const mapRules = [itemRules, resultRules, misbehaviourRules];

/** The contract tests that the runtime of every script language must pass. */
export function runtimeContract(name: string, start: () => Promise<RuntimeHarness>, scripts: RuntimeScripts): void {
  const all = [...mapRules, failureRules, splitRules, stepRules, inspectionRules, lockRules, leaseRules];
  describeContract({ name, start, scripts, cannot: {} }, all);
}

/**
 * The contract tests for a runtime that has only `map` and no exceptions, such as commands. `cannot` lists the tests that it cannot pass.
 */
export function mapContract(
  name: string,
  start: () => Promise<RuntimeHarness>,
  scripts: MapScripts,
  cannot: UnsupportedRules,
): void {
  describeContract({ name, start, scripts, cannot }, mapRules);
}

interface Contract<Scripts> {
  readonly name: string;
  readonly start: () => Promise<RuntimeHarness>;
  readonly scripts: Scripts;
  readonly cannot: UnsupportedRules;
}

function describeContract<Scripts extends FilterScripts>(
  { name, start, scripts, cannot }: Contract<Scripts>,
  all: ReadonlyArray<Rules<Scripts>>,
): void {
  describe(`runtime contract: ${name}`, () => {
    const workers = useWorkers(start);
    const code: StartHarness['code'] = (text) => ({ language: scripts.language, filename: scripts.filename, text });
    const load: StartHarness['load'] = (text, params = {}) => workers.load({ ...code(text), params });
    const runMap: StartHarness['mapped'] = async (text, work) => runPart((await load(text)).worker, work);

    const skipped: string[] = [];
    const rule: StartHarness['it'] = (title, test, timeoutMs) =>
      title in cannot ? void skipped.push(title) : it(title, test, timeoutMs);
    for (const rules of all) rules({ it: rule, fresh: workers.fresh, code, load, mapped: runMap }, scripts);
    it('skips only the rules that are listed as unsupported', () =>
      expect(skipped.sort()).toEqual(Object.keys(cannot).sort()));
  });
}
