import { isDeepStrictEqual } from 'node:util';
import {
  type JobRecord,
  type JobSpec,
  type Range,
  type Fault,
  isSandboxed,
  listOptionsWithout,
  optionFields,
  createFieldFault,
} from '@das/contracts';

/** Maximum number of items of a job that reuses results. The node keeps about 100 bytes in memory for each item. */
export const reuseItemsMax = 1_000_000;
/** The items without a result become about this number of parts. Their cost is unknown, so the parts must be small enough for many slots. */
const gapPartsWanted = 1_000;

/** Returns the error for the field with which a job asks for earlier results. */
export function createReuseFault(
  { options, retry }: JobSpec,
  reason: string,
  hint = retry
    ? `to run all items again, use das retry ${retry.of} --all`
    : 'submit the job without this option to run all items',
): Fault {
  const field = retry === undefined ? (options.resume === true ? 'resume' : 'reuse') : 'items';
  return createFieldFault(field, reason, { hint });
}

const ignoredOptions = listOptionsWithout('changesResult');

const surroundingsName = 'the time zone, the locale or NODE_ENV';

const pickCode = ({ language, code, bundle, filename, commandText, command }: JobSpec) => [
  [language, code, bundle && filename, commandText],
  [command?.run, command?.words, command?.values],
];

/** Returns whether two jobs run the same code with the same included files, and in the same mode. */
export const hasSameCode = (one: JobSpec, other: JobSpec): boolean =>
  isSandboxed(one) === isSandboxed(other) && isDeepStrictEqual(pickCode(one), pickCode(other));

export const hasFiles = ({ input }: JobSpec): boolean => input.kind === 'blocks' && input.files === true;

/** Returns the values that determine the result of an item, by the names that a user knows. */
function listCauses(spec: JobSpec): Record<string, unknown> {
  const { options, command, params, exactParams } = spec;
  const relevant = Object.entries(options).filter(([name]) => !ignoredOptions.includes(name));
  const toFlag = (name: string): string =>
    name === 'surroundings' ? surroundingsName : (optionFields.find(({ path }) => path === name)?.flag ?? name);
  return {
    '--sandbox': isSandboxed(spec),
    'the code or the included files': pickCode(spec),
    'the parameters': exactParams ?? { ...params },
    'the kind of items': hasFiles(spec),
    'the formats of the command': [command?.items, command?.results, command?.perItem],
    ...Object.fromEntries(relevant.map(([name, value]) => [toFlag(name), value === false ? undefined : value])),
  };
}

/** @throws Fault REQUEST_INVALID if the results of single items cannot be kept for this kind of job. */
export function checkReusingJob(spec: JobSpec): void {
  if (spec.retry !== undefined)
    throw createReuseFault(
      spec,
      'this job takes its items from another job',
      'das retry JOB keeps the results of that job',
    );
  if (spec.functions.reduce)
    throw createReuseFault(spec, 'reduce merges the results of the items, so they are not stored alone');
  if (spec.input.kind === 'split')
    throw createReuseFault(spec, 'split returns the items only while the job runs', 'give the items with --input');
}

/** Returns why `spec` could give other results than the earlier job, or undefined if its results can be kept. */
export function findObstacle({ spec: old, sealed }: JobRecord, spec: JobSpec): string | undefined {
  if (!sealed) return `not all items of job ${old.job} are known`;
  if (old.retry?.mixed !== undefined)
    return `job ${old.job} has kept results from other ${old.retry.mixed.causes.join(' and ')}`;
  const before = listCauses(old);
  const now = listCauses(spec);
  const differences = Object.keys({ ...before, ...now }).filter((name) => !isDeepStrictEqual(before[name], now[name]));
  if (differences.length === 0) return undefined;
  const obstacle = `job ${old.job} differs in ${differences.join(', and in ')}`;
  // The user has changed no option then, and may not expect the difference.
  const remedy = `to keep its results, cancel this job and run das retry ${old.job}`;
  return differences.join() === surroundingsName ? `${obstacle} (${remedy})` : obstacle;
}

/** Returns a note if the results can depend on data outside of the sandbox. */
export function listReuseNotes(...specs: readonly JobSpec[]): string[] {
  const readsOutside = specs.some(
    (spec) =>
      isSandboxed(spec) && (spec.options.network === true || (spec.options.read ?? spec.options.write) !== undefined),
  );
  return readsOutside ? ['results are reused, although data outside of the job was not compared'] : [];
}

/** Returns the parts for the items without a result before the last kept item. The leader divides the later items as usual. */
export function listGaps(isKept: Uint8Array, itemsPerPart: number | undefined): Range[] {
  const cut = isKept.lastIndexOf(1) + 1;
  const missing = isKept.length - isKept.reduce((sum, kept) => sum + kept, 0);
  const size = itemsPerPart ?? Math.ceil(missing / gapPartsWanted);
  const gaps: Range[] = [];
  for (let from = isKept.indexOf(0); from >= 0 && from < cut;) {
    let to = from + 1;
    while (to - from < size && isKept[to] === 0) to += 1;
    gaps.push({ from, to });
    from = isKept.indexOf(0, to);
  }
  return gaps;
}
