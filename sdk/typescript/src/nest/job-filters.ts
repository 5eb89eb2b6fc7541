/* Which ended jobs a handler gets. */
import type { GroupFilter, JobView } from '@das/contracts';
import type { Das } from '../das.js';
import { readCallName } from '../pool/job-format.js';

/** A handler with the jobs that it gets. `label` has its class and its own name. */
export interface FilteredHandler {
  readonly label: string;
  readonly filter: GroupFilter;
}

export function passesFilter(filter: GroupFilter, job: JobView): boolean {
  if (filter === null) return true;
  return typeof filter === 'string' ? job.name === filter : readCallName(job) === filter.method;
}

/** The job of a pool. `call` is `Payments.charge`, or the function of a pool without providers. */
interface NamedJob {
  readonly call: string;
  readonly name: string;
  /** The pool has given the name. A submitter who replaces the name `Payments.charge` excludes the job on purpose. */
  readonly hasPoolName?: boolean;
}

/** Returns a message if the handler has a method as its `name`, but a job of that method has another name, so that the handler misses it. */
export function explainMissedJob(
  { label, filter }: FilteredHandler,
  { call, name, hasPoolName = false }: NamedJob,
): string | undefined {
  const [provider, method] = call.split(/\.(.*)/s);
  const namesMethod = filter === (method ?? call) || (filter === call && hasPoolName);
  if (filter === name || !namesMethod) return undefined;
  const right = method === undefined ? `name: '${name}'` : `provider: ${provider}, method: '${method}'`;
  return (
    `${label} has @OnJobEnded({ name: '${filter}' }), but this job of ${call} has the name '${name}', so the handler does not get it\n` +
    `hint: replace the name by { ${right} }. A group cannot change its filter, so give it a new group too`
  );
}

const finders = new WeakMap<Das, () => readonly FilteredHandler[]>();

/** Lets {@link checkJobName} find the handlers of the application that has this client. */
export const registerHandlers = (das: Das, find: () => readonly FilteredHandler[]): void => void finders.set(das, find);

/** Refuses a job before it has any effect, if a handler of its application would miss it by mistake. @throws TypeError. */
export function checkJobName(das: Das, job: NamedJob): void {
  for (const handler of finders.get(das)?.() ?? []) {
    const message = explainMissedJob(handler, job);
    if (message !== undefined) throw new TypeError(message);
  }
}
