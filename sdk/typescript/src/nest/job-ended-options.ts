import { consumerGroupFields } from '@das/contracts';
import type { JobEndedHandler } from './job-ended-listener.js';
import type { OnJobEndedOptions } from './on-job-ended.js';

const rules = {
  group: {
    schema: consumerGroupFields.group,
    expected: '1 to 128 letters, digits, ".", "_", ":" or "-", the first a letter or digit',
  },
  name: { schema: consumerGroupFields.filter.unwrap().unwrap(), expected: 'a text of 1 to 200 characters' },
};

/**
 * Checks the options of the method `label`. An option that is undefined is refused too: it mostly comes from a missing environment variable,
 * and would make each replica handle each job.
 * @throws TypeError.
 */
export function checkOptions(label: string, options: unknown): OnJobEndedOptions {
  const subject = `@OnJobEnded() of ${label}`;
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${subject} needs an object, such as { group: 'mailer', name: 'import' }`);
  for (const [key, value] of Object.entries(options)) {
    if (key === 'cursorStore')
      throw new TypeError(
        `${subject} has the option cursorStore, which no longer exists; replace it by a group, such as { group: 'mailer' }, whose cursor the cluster stores`,
      );
    if (key !== 'group' && key !== 'name')
      throw new TypeError(`${subject} has the unknown option ${key}; the options are group and name`);
    if (!rules[key].schema.safeParse(value).success)
      throw new TypeError(`${subject} has an invalid ${key}; expected ${rules[key].expected}`);
  }
  return options;
}

/** With a common group, each job would reach only one of two handlers. @throws TypeError. */
export function checkGroups(handlers: readonly JobEndedHandler[]): void {
  for (const { label, group } of handlers) {
    const [, second] = handlers.filter((other) => group !== undefined && other.group === group);
    if (second) throw new TypeError(`${label} and ${second.label} have the same group ${group}; give each its own`);
  }
}
