import type { JobSpec } from '@das/contracts';
import { type JobPlan } from './workload.js';
import {
  chooseBucket,
  gatherLine,
  joinLines,
  parseKey,
  createMainLines,
  mapLine,
  mergeLines,
  toPairLine,
  createFailure,
  reduceLines,
} from './script.js';

/** Returns the result of a sequential run of the script over these items, or undefined if the job must fail. */
export function runSequentially(plan: JobPlan, texts: readonly string[]): string | undefined {
  const { spec, raises } = plan;
  if (spec.functions.main) return joinLines(createMainLines(spec));
  const hasFailed = (item: number): boolean => (raises.get(item) ?? 0) > spec.options.retries;
  const failed = texts.filter((_, item) => hasFailed(item)).length;
  if (failed > countTolerated(spec, texts.length)) return undefined;
  if (spec.functions.reduce)
    return joinLines(
      reduceAll(
        spec,
        texts.filter((_, item) => !hasFailed(item)),
      ),
    );
  if (!spec.functions.gather)
    return joinLines(texts.map((text, item) => (hasFailed(item) ? createErrorLine(item) : mapLine(text))));
  return joinLines(texts.filter((_, item) => !hasFailed(item)).map((text) => gatherLine(mapLine(text))));
}

function countTolerated({ options: { tolerate } }: JobSpec, items: number): number {
  return typeof tolerate === 'number' ? tolerate : Math.floor((Number.parseFloat(tolerate) * items) / 100);
}

function reduceAll({ functions, options }: JobSpec, texts: readonly string[]): string[] {
  const buckets = Array.from({ length: options.buckets }, (_, bucket) =>
    reduceLines(texts.filter((text) => chooseBucket(parseKey(text), options.buckets) === bucket).map(toPairLine)),
  );
  if (!functions.gather) return mergeLines(buckets.flat());
  return buckets.flat().map(gatherLine);
}

function createErrorLine(item: number): string {
  const { code, message } = createFailure(item);
  return JSON.stringify({ $error: { code, message, item } });
}
