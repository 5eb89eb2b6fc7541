import {
  type JobChanges,
  type JobRecord,
  type JobSpec,
  calculateStartGapMs,
  changeableFields,
  getOption,
  getOptionName,
  isJobEnded,
  jobDefaults,
  optionUnits,
} from '@das/contracts';
import { toIsoString } from '@das/kernel';
import { findStartTime } from './job-times.js';

/** The result of a request to change options of a job. */
export type ChangeDecision =
  | { readonly outcome: 'same' | 'ended' | 'started' }
  | {
      readonly outcome: 'changed';
      readonly spec: JobSpec;
      /** The message for the events of the job. */
      readonly note: string;
      /** Set if the rate changes: the maximum time until the next start (ms). The reservations of the old rate may reach much further. */
      readonly nextStartInMs: number | undefined;
      /** Set if the start of a delayed job moves. */
      readonly startAt: number | undefined;
    };

/** Applies changes to the options of a job. A pause keeps the option `concurrency`, and every other value of it ends the pause. */
export function decideChange(
  job: Pick<JobRecord, 'spec' | 'state' | 'startAt'>,
  given: JobChanges,
  now: number,
): ChangeDecision {
  const { spec, state } = job;
  if (isJobEnded(state)) return { outcome: 'ended' };
  const startAt = findNewStart(given, now);
  if (startAt !== undefined && (job.startAt ?? 0) <= now) return { outcome: 'started' };
  const { paused: wasPaused = false, isOrphaned: wasOrphaned, revision = 0, ...rest } = spec;
  const moved = startAt !== undefined && { delayMs: null, startAt: toIsoString(startAt) };
  const { isOrphaned = wasOrphaned, ...changes } = { ...given, ...moved };
  const paused = changes.concurrency === undefined ? wasPaused : changes.concurrency === 0;
  const options = mergeOptions(spec.options, paused ? { ...changes, concurrency: undefined } : changes);
  const notes = [
    ...(paused === wasPaused ? [] : [paused ? 'paused' : 'resumed']),
    ...listChanges(spec.options, options),
  ];
  if (notes.length === 0) return { outcome: 'same' };
  const gapMs = calculateStartGapMs(options.rate);
  return {
    outcome: 'changed',
    spec: { ...rest, options, revision: revision + 1, ...(paused && { paused, ...(isOrphaned && { isOrphaned }) }) },
    note: `the job was changed: ${notes.join(', ')}`,
    nextStartInMs: options.rate === spec.options.rate ? undefined : gapMs,
    startAt,
  };
}

/** A delay counts from the change. The default, which null restores, is to start at once. */
function findNewStart({ delayMs, startAt }: JobChanges, now: number): number | undefined {
  if (delayMs === undefined && startAt === undefined) return undefined;
  return findStartTime({ delayMs: delayMs ?? undefined, startAt: startAt ?? undefined }, now) ?? now;
}

type Options = JobSpec['options'];

function mergeOptions(options: Options, changes: JobChanges): Options {
  const given = Object.entries(changes).filter(([, value]) => value !== undefined);
  const merged = Object.entries({ ...options, ...Object.fromEntries(given) });
  return { ...jobDefaults, ...Object.fromEntries(merged.filter(([, value]) => value !== null)) };
}

function listChanges(before: Options, after: Options): string[] {
  return changeableFields.flatMap((field) => {
    const [from, to] = [before, after].map((options) => {
      const value = getOption(options, field.path);
      return value === undefined ? field.fallback : optionUnits[field.unit].format(value);
    });
    return from === to ? [] : [`${getOptionName(field)} from ${from} to ${to}`];
  });
}
