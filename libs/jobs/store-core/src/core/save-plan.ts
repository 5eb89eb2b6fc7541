import {
  type NewPart,
  type Repeat,
  type ReplyOf,
  type RequestOf,
  type savePlan,
  isJobEnded,
  benignEndReasons,
} from '@das/contracts';
import { type JobId, type PartId, removeDuplicates } from '@das/kernel';
import { type JobFacts, type StoredPart, toStoredPart, getLastAttempt, isPartOpen, withAttempts } from './parts.js';

type SaveRequest = RequestOf<typeof savePlan>;

/** The changes that a leader requests, and the stored state of one of the changed jobs. */
export interface SaveInput {
  readonly id: JobId;
  /** Undefined if the job does not exist. */
  readonly job: JobFacts | undefined;
  /** The stored parts that the request names, open or ended. */
  readonly parts: ReadonlyMap<PartId, StoredPart>;
  readonly request: SaveRequest;
  readonly now: number;
}

export interface SaveDecision {
  readonly repeats: readonly Repeat[];
  readonly inserted: readonly StoredPart[];
  readonly updated: readonly StoredPart[];
  readonly cut: number;
  /** True if the generation, the state or the cut of the job differs from the request. The leader then reads the job again. */
  readonly stale: boolean;
  /** The parts for which an attempt could not start or end. Empty if the job is stale. */
  readonly refused: readonly PartId[];
}

/**
 * Decides which of the requested changes apply to this job. A repeated request changes nothing. After every change, the parts still cover
 * all items below `cut`, without gaps.
 */
export function decideSave(input: SaveInput): SaveDecision {
  const { job, id, request } = input;
  const filterActs = <T extends { readonly job: JobId; readonly generation: number }>(acts: readonly T[]): T[] =>
    acts.filter((act) => act.job === id && act.generation === job?.generation);
  const named = [...request.parts, ...request.cuts, ...request.attempts, ...request.ended].filter((a) => a.job === id);
  // A leader does not know yet that a user has just moved the start of a job.
  if (!job || isJobEnded(job.state) || job.state === 'submitted' || (job.startAt ?? 0) > input.now)
    return { repeats: [], inserted: [], updated: [], cut: job?.cut ?? 0, stale: named.length > 0, refused: [] };
  const made = acceptParts(
    input,
    job,
    filterActs(request.parts),
    Math.max(job.cut, ...filterActs(request.cuts).map(({ cut }) => cut)),
  );
  // The new and the changed parts.
  const parts = new Map(made.parts.map((part) => [part.part, part]));
  const findPart = (part: PartId): StoredPart | undefined => parts.get(part) ?? input.parts.get(part);

  const stale = made.stale || named.some(({ generation }) => generation !== job.generation);
  const refused = new Set<PartId>();
  const step = (name: PartId, part: StoredPart | 'stale' | 'same') => {
    if (part === 'stale' && !stale) refused.add(name);
    if (typeof part !== 'string') parts.set(part.part, part);
  };
  const repeats: Repeat[] = [];
  for (const act of filterActs(request.attempts)) {
    const started = startAttempt(findPart(act.part), act, request.leaderRef.term, input.now);
    step(act.part, started);
    if (typeof started !== 'string') repeats.push(...listRepeats(started, act));
  }
  for (const act of filterActs(request.ended)) step(act.part, endAttempt(findPart(act.part), act, input.now));
  const fresh = new Set(made.parts.map(({ part }) => part));
  const inserted = [...parts.values()].filter(({ part }) => fresh.has(part));
  const updated = [...parts.values()].filter(({ part }) => !fresh.has(part));
  return { repeats, inserted, updated, cut: made.cut, stale, refused: [...refused] };
}

/** A speculative attempt runs all items. Any other attempt commits the checkpoint of its part. */
function listRepeats(part: StoredPart, { repeat: cause, isSpeculative }: SaveRequest['attempts'][number]): Repeat[] {
  const from = isSpeculative === true ? part.from : (part.checkpointEnd ?? part.from);
  return cause === undefined || from === part.to ? [] : [{ kind: part.kind, from, to: part.to, cause }];
}

/** Accepts new `map` parts only if they continue after the last existing part, without gaps, up to the item `cut`. */
function acceptParts(
  { parts }: SaveInput,
  job: JobFacts,
  asked: readonly NewPart[],
  cut: number,
): { parts: StoredPart[]; cut: number; stale: boolean } {
  const unstored = asked.filter(({ part }) => !parts.has(part)).map(toStoredPart);
  const unknown = removeDuplicates(unstored, ({ part }) => part);
  const maps = unknown.filter(({ kind }) => kind === 'map').sort((a, b) => a.from - b.from);
  const steps = unknown.filter(({ kind }) => kind !== 'map');
  const timely = steps.filter((part) => canCreateStep(job, part));
  const misnamed = asked.some((part) => toStoredPart(part).part !== part.part);
  let at = job.cut;
  const continues = maps.every((part) => part.tries === 0 && part.from === at && (at = part.to) > part.from);
  const whole = continues && at === cut && cut <= job.items && !misnamed;
  if (!whole) return { parts: misnamed ? [] : timely, cut: job.cut, stale: true };
  return { parts: [...timely, ...maps], cut, stale: timely.length < steps.length };
}

function canCreateStep(job: JobFacts, part: StoredPart): boolean {
  if (part.to !== part.from + 1) return false;
  if (part.kind === 'split') return job.state === 'splitting';
  return part.kind === 'main' ? job.state === 'running' : job.state === 'gathering';
}

function startAttempt(
  part: StoredPart | undefined,
  act: SaveRequest['attempts'][number],
  term: number,
  now: number,
): StoredPart | 'stale' | 'same' {
  if (!part || !isPartOpen(part)) return 'stale';
  const known = part.attempts.find(({ attempt }) => attempt === act.attempt);
  if (known && (known.state !== 'live' || known.node !== act.node)) return 'stale';
  const { repeat = part.repeat } = act;
  // The leader saves an attempt again if its node has restarted, and so runs it a second time.
  if (known) return act.repeat === undefined ? 'same' : { ...part, repeat };
  if (act.attempt <= getLastAttempt(part)) return 'stale';
  const attempt = { attempt: act.attempt, node: act.node, term, state: 'live' as const, startedAt: now };
  return withAttempts(
    { ...part, repeat, remoteUse: act.remoteUse, ...(act.isSpeculative === true && { hadSpeculativeAttempt: true }) },
    [...part.attempts, attempt],
  );
}

function endAttempt(
  part: StoredPart | undefined,
  act: SaveRequest['ended'][number],
  now: number,
): StoredPart | 'stale' | 'same' {
  const known = part?.attempts.find(({ attempt }) => attempt === act.attempt);
  // A leader adopts the attempt of a lost node that returns. If it ends once more, it can no longer commit.
  const wasAdopted = known?.end === 'nodeLost' && act.end === undefined && part !== undefined && isPartOpen(part);
  if (known?.state === 'ended' && !wasAdopted) return 'same';
  if (!part || !isPartOpen(part) || !known) return 'stale';
  const { reason, slot, end, pin = part.pin, repeat = part.repeat } = act;
  const ended = { ...known, state: 'ended' as const, reason, endedAt: now, slot, end };
  const returns = (part.returns ?? 0) + (act.isReturn === true ? 1 : 0);
  // A speculative attempt that gave its slot to other work can be repeated.
  const hadSpeculativeAttempt = part.hadSpeculativeAttempt === true && reason !== benignEndReasons.displaced;
  return withAttempts(
    { ...part, returns, hadSpeculativeAttempt, pin, repeat },
    part.attempts.map((a) => (a === known ? ended : a)),
  );
}

/** Returns what the reply to a save says about the omitted changes. */
export function listOmitted(
  decided: readonly { readonly id: JobId; readonly decision: SaveDecision }[],
): Pick<ReplyOf<typeof savePlan>, 'stale' | 'refused'> {
  const stale = decided.filter(({ decision }) => decision.stale).map(({ id }) => id);
  const refused = decided.flatMap(({ id, decision }) => decision.refused.map((part) => ({ job: id, part })));
  return { stale, ...(refused.length > 0 && { refused }) };
}
