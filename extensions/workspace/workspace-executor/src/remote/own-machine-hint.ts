import type { JobSpec } from '@das/contracts';

/** Adds to a remedy how the submitter's machine can run the item. It names the options with which this job excludes that machine. */
export function suggestOwnMachine(
  { options, workspace }: Pick<JobSpec, 'options' | 'workspace'>,
  remedy = '',
  keepsInputs = false,
): string {
  const own = workspace?.ownNodes ?? [];
  const keys = Object.keys(options.placement ?? {});
  const typed = new Set([
    ...(own.some((node) => options.hosts?.[node] === 0) ? ['0/:'] : []),
    ...keys.map((key) => (key === 'name' || key === 'id' ? '--node' : '--label')),
  ]);
  const usual = typed.size > 0 ? `omit ${[...typed].join(' and ')}` : 'give it slots with das up --slots N or das join';
  // With transfer options, the machine needs an entry of its own.
  const step =
    keepsInputs && typed.has('0/:') ? 'add -S : after the hosts; its items change and delete your real files' : usual;
  return remedy === '' ? `to let your machine run the item, ${step}` : `${remedy}. Or let your machine run it: ${step}`;
}
