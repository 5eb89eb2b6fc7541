/* The notes about the items that machines have not run: one for each cause in the account of a job. */
import { type Account, type JobView, appendHint } from '@das/contracts';
import { markSender } from '@das/kernel';
import { formatCount } from '../format.js';
import { formatMachines, isNamed } from './share-lines.js';

type Cause = Account['causes'][number];

/** The fields of a refused access that these notes need. `place` is quoted for a shell. */
interface Include {
  readonly access: string;
  readonly place: string;
  readonly isWritten: boolean;
  readonly risk?: 'credential' | 'hidden' | undefined;
}

/** Only the submitter's machine knows these facts. The cluster neither logs in to hosts, nor may it suggest a path. */
export interface LocalCauses {
  readonly includes: readonly Include[];
  /** The name of each host that was not ready in time, with the reason. */
  readonly lateHosts: readonly (readonly [name: string, reason: string])[];
}

export interface CauseNote {
  /** `warning`: results can be wrong. `advice`: the person can change something. `idle`: nothing needs the person. */
  readonly level: 'warning' | 'advice' | 'idle';
  readonly text: string;
  /** Stays the same if further machines have this cause. */
  readonly key: string;
}

/** Returns the notes, the most urgent one last. With `isBrief`, they omit idle machines that the job does not name. */
export function listCauseNotes(job: JobView, { includes, lateHosts }: LocalCauses, isBrief: boolean): CauseNote[] {
  // The failure of the job has its own lines.
  const causes = (job.account?.causes ?? []).filter(({ message }) => job.failure?.message.includes(message) !== true);
  const select = (...kinds: Cause['kind'][]): Cause[] => causes.filter(({ kind }) => kinds.includes(kind));
  const withoutAccess = [...new Set(select('access').flatMap(({ machines }) => machines))];
  const refused = includes.length > 0 ? select('refused') : select('refused', 'access');
  return [
    ...explainIdleness(
      select('lost', 'unused', 'unasked'),
      new Map(lateHosts),
      (name) => !isBrief || isNamed(job, name),
    ),
    ...refused.map((one) => quoteCause('advice', one, `${describeLoss(job, one.machines)}, because `)),
    ...suggestIncludes(job, withoutAccess, includes),
    ...select('clash').map((one) => quoteCause('warning', one, '')),
  ];
}

/** A node has written this text, so it gets the mark of its senders. */
const quoteCause = (level: CauseNote['level'], cause: Cause, lead: string): CauseNote => ({
  level,
  text: markSender(formatMachines(cause.machines), lead + appendHint(cause)),
  key: cause.hint ?? cause.message,
});

function describeLoss({ account, state }: JobView, names: readonly string[]): string {
  const hasWorked = account?.machines.some(({ name, items }) => items > 0 && names.includes(name));
  return hasWorked === true || state !== 'succeeded' ? 'could not run some items' : 'ran no item';
}

/** All idle machines share one note, because nothing is wrong. */
function explainIdleness(
  causes: readonly Cause[],
  late: ReadonlyMap<string, string>,
  isShown: (name: string) => boolean,
): CauseNote[] {
  const groups = new Map<string, string[]>();
  for (const { kind, machines, message } of causes)
    for (const name of machines.filter(isShown)) {
      const reason = (kind === 'unasked' ? late.get(name) : undefined) ?? message;
      groups.set(reason, [...(groups.get(reason) ?? []), name]);
    }
  const sentences = [...groups].map(([reason, names]) => `${formatMachines(names)} ran no item, because ${reason}`);
  return sentences.length > 0 ? [{ level: 'idle', text: sentences.join('. '), key: '' }] : [];
}

/** Credentials get their own note, so that nobody pastes them together with harmless paths. */
function suggestIncludes(job: JobView, names: readonly string[], includes: readonly Include[]): CauseNote[] {
  const loss = `${formatMachines(names) || 'other machines'} ${describeLoss(job, names)}`;
  const isCredential = ({ risk }: Include): boolean => risk === 'credential';
  return [includes.filter(isCredential), includes.filter((one) => !isCredential(one))].flatMap((group) => {
    if (group[0] === undefined) return [];
    const flags = listValues(group).map((value) => `--include ${value}`);
    const more = flags.length > 1 ? `, and items need ${formatCount(flags.length - 1, 'more private path')}` : '';
    const secrets = group.some(({ risk }) => risk === 'hidden') ? ', with any secret there' : '';
    const aim = isCredential(group[0]) ? 'To give these credentials to other machines' : `To permit that${secrets}`;
    const step = canRetry(job) ? `run:\n  das retry ${job.id}` : 'add this to the options of the job:\n ';
    const text = `${loss}, because an item ${group[0].access}, which is private${more}. ${aim}, ${step} ${flags.join(' ')}`;
    return { level: 'advice', text, key: flags.join() };
  });
}

/** A command of `das exec` has no items, and a program adds the items of an open job. */
const canRetry = ({ state, items, command, open }: JobView): boolean =>
  state === 'failed' && items.final && (command ?? open) === undefined;

function listValues(includes: readonly Include[]): string[] {
  const written = new Set(includes.flatMap(({ place, isWritten }) => (isWritten ? place : [])));
  return [...new Set(includes.map(({ place }) => `${place}${written.has(place) ? ':rw' : ''}`))].sort();
}

/** Returns the command that permits the paths for all jobs. It omits credentials, which need a decision for each job. */
export function suggestSaving(includes: readonly Include[], file: string): string[] {
  const values = listValues(includes.filter(({ risk }) => risk !== 'credential'));
  const command = `mkdir -p ~/${file.replace(/\/[^/]*$/, '')}; printf '%s\\n' ${values.join(' ')} >> ~/${file}`;
  return values.length > 0 ? [`To permit it for all jobs, run:\n  ${command}`] : [];
}
