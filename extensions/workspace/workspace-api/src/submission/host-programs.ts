import { requireScope } from '@das/app-job-splitter/extension';
import { Fault, type HostPrograms, type Language, hasScope, hasTrait } from '@das/contracts';

/** The permission that a job gets, and the notes for its submitter. */
interface Decision {
  readonly hostPrograms?: HostPrograms;
  readonly notes: readonly string[];
}

/**
 * Decides whether hosts may run a job with their own programs (ADR 30). Such items have all rights of the host's user, so only a caller
 * who controls the machines may ask for it. A job with `withoutMount` can run without the permission, so it only gets a note.
 * @throws Fault REQUEST_INVALID unless the job is a command; SCOPE_MISSING.
 */
export function permitHostPrograms(
  wanted: HostPrograms | undefined,
  language: Language | undefined,
  caller: Parameters<typeof requireScope>[0],
): Decision {
  if (wanted === undefined) return { notes: [] };
  const isAccepted = hasTrait(language, 'acceptsHostPrograms');
  if (wanted.when === 'withoutMount') {
    if (!isAccepted) return ignoreOptions('they apply only to a command');
    if (!hasScope(caller.scopes, 'admin')) return ignoreOptions('the programs of hosts need the scope admin');
  }
  if (!isAccepted)
    throw new Fault('REQUEST_INVALID', '--host-programs applies only to a command, not to a script with functions', {
      field: 'hostPrograms',
      hint: 'run the script with --sandbox instead, which uses the interpreter of each host',
    });
  requireScope(caller, 'admin', '--host-programs');
  return { hostPrograms: wanted, notes: [] };
}

const ignoreOptions = (reason: string): Decision => ({
  notes: [`the transfer options have no effect, because ${reason}`],
});
