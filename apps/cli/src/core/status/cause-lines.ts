/* The notes about the items that machines have not run: one for each cause in the node statistics of a job. */
import {
  type NodeStatistics,
  type JobView,
  type Note,
  type Annotated,
  type Annotation,
  appendHint,
  annotateOption,
  hasAnnotation,
} from '@das/contracts';
import { includeFile } from '@das/contracts/file-protocol';
import { markSender, shortenPath, formatCount } from '@das/kernel';
import type { NeededPath } from '@das/path-rules/core';
import { adviseOnSecrets, avoidSecret } from './secret-bypasses.js';
import { formatMachines, isNamed } from './share-lines.js';

type Cause = NodeStatistics['causes'][number];

/** Only the submitter's machine knows these facts. The cluster neither logs in to hosts, nor may it suggest a path. */
export interface LocalCauses {
  readonly includes: readonly NeededPath[];
  /** The home directory of the submitter. */
  readonly home?: string;
  /** The name of each host that was not ready in time, with the reason. */
  readonly lateHosts: readonly (readonly [name: string, reason: string])[];
  /** By the name of a host that cannot mount, the note that was printed for it. */
  readonly mountNotes?: ReadonlyMap<string, string>;
}

export interface CauseNote extends Annotated {
  /** `warning`: results can be wrong. `advice`: the person can change something. `idle`: nothing needs the person. */
  readonly level: 'warning' | 'advice' | 'idle';
  readonly text: string;
  /** Stays the same if further machines have this cause. */
  readonly key: string;
  /** The file service has already printed this advice. */
  readonly isReported?: boolean;
}

/** Returns the notes, the most urgent one last. With `isBrief`, a harmless cause appears only for an idle or late host of `-S`. */
export function listCauseNotes(job: JobView, local: LocalCauses, isBrief: boolean): CauseNote[] {
  // The submission has printed the only cause.
  if (isBrief && job.staysLocal === true) return [];
  const { includes, lateHosts, home = '/', mountNotes = new Map<string, string>() } = local;
  const causes = listUnexplainedCauses(job, mountNotes);
  const select = (...kinds: Cause['kind'][]): Cause[] => causes.filter(({ kind }) => kinds.includes(kind));
  const isShown = (name: string): boolean =>
    !isBrief || (isNamed(job, name) && isIdle(job, name) && !includes.some(({ node }) => node === name));
  const delays = select('slow', 'lost', 'unused', 'unasked').map((one) => ({
    ...one,
    machines: one.machines.filter(isShown),
  }));
  const refused = includes.length > 0 ? select('refused') : select('refused', 'access');
  const isCredential = ({ risk }: NeededPath): boolean => risk === 'credential';
  // The note about the mount has come before all output, so the end of the job repeats its reason.
  const hasCause = (name: string): boolean => causes.some(({ machines }) => machines.some((one) => one === name));
  const isDue = (name: string): boolean =>
    isBrief ? mountNotes.has(name) && isShown(name) && !hasCause(name) : !mountNotes.has(name) && hasRunSome(job, name);
  const further = lateHosts.filter(([name]) => isNamed(job, name) && isDue(name));
  return [
    ...explainDelays(job, [...listDelays(delays, new Map(lateHosts)), ...new Map(further)]),
    ...(isBrief ? [] : [...mountNotes].map(([key, text]): CauseNote => ({ level: 'advice', text, key }))),
    ...refused.map((one) => quoteCause('advice', one, `${describeLoss(job, one.machines)}, because`)),
    // Credentials get their own note, so that the person does not paste them together with harmless paths.
    ...suggestIncludes(job, includes.filter(isCredential), home),
    ...suggestIncludes(
      job,
      includes.filter((one) => !isCredential(one)),
      home,
    ),
    ...select('clash').map((one) => quoteCause('warning', one, 'found that')),
  ];
}

/** The failure of the job has its own lines, and so has a host that runs nothing because it cannot mount. */
function listUnexplainedCauses({ nodeStatistics, failure }: JobView, mountNotes: ReadonlyMap<string, string>): Cause[] {
  const { causes = [], machines = [] } = nodeStatistics ?? {};
  const needsNote = (machine: string): boolean =>
    !mountNotes.has(machine) || machines.some(({ name, items }) => name === machine && items > 0);
  // A host that shares the folder needs no mount, so its refusal has another reason.
  const isOfSharedStorage = (cause: Cause): boolean => hasAnnotation(cause, 'sharedStorage');
  return causes
    .map((cause) => (isOfSharedStorage(cause) ? cause : { ...cause, machines: cause.machines.filter(needsNote) }))
    .filter((cause) => cause.machines.length > 0 && failure?.message.includes(cause.message) !== true);
}

/** The first machine has written the text, so its mark begins the note: `[m2] and m3 …`. */
function quoteCause(level: CauseNote['level'], cause: Cause, lead: string): CauseNote {
  const [author = '', ...rest] = cause.machines;
  const others = rest.length === 0 ? '' : `and ${rest.length === 1 ? rest.join() : `${rest.length} others`} `;
  const text = markSender(author, `${others}${lead} ${appendHint(cause)}`);
  return { level, text, annotations: cause.annotations, key: cause.message };
}

const isIdle = ({ nodeStatistics, state }: JobView, machine: string): boolean =>
  state === 'succeeded' && nodeStatistics?.machines.some(({ name, items }) => name === machine && items > 0) === false;

/** Returns whether a machine has run items, and so has another one. */
function hasRunSome({ nodeStatistics, state }: JobView, machine: string): boolean {
  const busy = nodeStatistics?.machines.filter(({ items }) => items > 0) ?? [];
  return state === 'succeeded' && busy.length > 1 && busy.some(({ name }) => name === machine);
}

const describeLoss = (job: JobView, names: readonly string[]): string =>
  names.every((name) => isIdle(job, name)) ? 'ran no item' : 'could not run some items';

/** Returns each machine with its reason. Only this machine knows why a host has not answered. */
const listDelays = (causes: readonly Cause[], late: ReadonlyMap<string, string>): LocalCauses['lateHosts'] =>
  causes.flatMap((cause) =>
    cause.machines.map((name) => [name, (cause.kind === 'unasked' && late.get(name)) || appendHint(cause)] as const),
  );

/** All delays share one note, because nothing is wrong. */
function explainDelays(job: JobView, delays: LocalCauses['lateHosts']): CauseNote[] {
  const groups = new Map<string, string[]>();
  for (const [name, reason] of delays) groups.set(reason, [...(groups.get(reason) ?? []), name]);
  const sentences = [...groups].map(
    ([reason, names]) => `${formatMachines(names)} ${describeLoss(job, names)}, because ${reason}`,
  );
  return sentences.length > 0 ? [{ level: 'idle', text: sentences.join('. '), key: '' }] : [];
}

const flagsPlace = 'this before your command:\n ';
const addFlagsStep = `add ${flagsPlace}`;

function suggestIncludes(job: JobView, includes: readonly NeededPath[], home: string): CauseNote[] {
  if (includes.length === 0) return [];
  const names = [...new Set(includes.map(({ node }) => node))];
  const step = suggestsRetry(job, includes) ? `run:\n  das retry ${job.id}` : addFlagsStep;
  const text = formatIncludes(includes, `${formatMachines(names)} ${describeLoss(job, names)}`, step);
  const isReported = includes.every((one) => one.isReported);
  const annotations = annotateIncludes(includes, home);
  return [{ level: 'advice', text, annotations, key: listValues(includes).join(), isReported }];
}

/** Returns the note for a private path that a running job has just needed. */
export const describeAccess = (needed: NeededPath, home: string): Note => ({
  message: formatIncludes([needed], `${needed.node} cannot run some items`, addFlagsStep),
  annotations: annotateIncludes([needed], home),
});

/** A program passes the paths in an option, so it needs them without the quotes of a shell. */
function annotateIncludes(includes: readonly NeededPath[], home: string): Annotation[] {
  const flags = listValues(includes).map((value) => `--include ${value}`);
  const values = listValues(includes.map((one) => ({ ...one, place: shortenPath(one.path ?? one.place, home) })));
  const quotes = [`${flagsPlace} ${flags.join(' ')}`, flags.join(' ')];
  return [...quotes.map((quote) => annotateOption('include', quote, values)), avoidSecret];
}

function formatIncludes(includes: readonly NeededPath[], loss: string, step: string): string {
  const first = includes[0]!;
  const flags = listValues(includes).map((value) => `--include ${value}`);
  const more = flags.length > 1 ? `, and items need ${formatCount(flags.length - 1, 'more private path')}` : '';
  const event = `${loss}, because an item ${first.access}, which is private${more}`;
  const secrets = includes.some(({ risk }) => risk === 'hidden') ? ' (which also shares any secret there)' : '';
  const aim = first.risk === 'credential' ? adviseOnSecrets(includes) : `To permit that${secrets}`;
  const hasWrite = includes.some(({ isWritten }) => isWritten);
  const caution = hasWrite ? ' A host can write there if each item has its own files.' : '';
  const paths = `${flags.length > 1 ? 'each' : 'the'} path${flags.join().includes("'") ? ' without quotes' : ''}`;
  const saving = first.risk === 'credential' ? '' : `list ${paths} in ~/${includeFile}, or `;
  return `${event}.${caution} ${aim}, ${saving}${step} ${flags.join(' ')}`;
}

/** Returns whether the notes end with a resubmission. A command of `das exec` has no items, and a program adds the items of an open job. */
export const suggestsRetry = ({ failure, items, command, open }: JobView, includes: readonly NeededPath[]): boolean =>
  includes.length > 0 && failure?.code === 'REMOTE_REFUSED' && items.final && (command ?? open) === undefined;

function listValues(includes: readonly NeededPath[]): string[] {
  const written = new Set(includes.flatMap(({ place, isWritten }) => (isWritten ? place : [])));
  return [...new Set(includes.map(({ place }) => `${place}${written.has(place) ? ':rw' : ''}`))].sort();
}

/** Returns the command that permits the paths for all jobs. It omits credentials, which need a decision for each job. */
export function suggestSaving(includes: readonly NeededPath[]): string[] {
  const values = listValues(includes.filter(({ risk }) => risk !== 'credential'));
  const command = `mkdir -p ~/${includeFile.replace(/\/[^/]*$/, '')}; printf '%s\\n' ${values.join(' ')} >> ~/${includeFile}`;
  return values.length > 0 ? [`To permit it for all jobs, run:\n  ${command}`] : [];
}
