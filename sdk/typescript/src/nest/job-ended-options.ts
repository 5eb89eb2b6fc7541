import { consumerGroupFields } from '@das/contracts';
import type { JobEndedHandler } from './job-ended-listener.js';
import type { OnJobEndedOptions } from './on-job-ended.js';

const rules = {
  group: {
    schema: consumerGroupFields.group,
    expected: '1 to 128 letters, digits, ".", "_", ":" or "-", the first a letter or digit',
  },
  name: { schema: consumerGroupFields.filter.unwrap().unwrap(), expected: 'a text of 1 to 200 characters' },
  everyReplica: { schema: { safeParse: (value: unknown) => ({ success: value === true }) }, expected: 'true' },
};

const choice =
  "With { group: 'mailer' }, one replica handles each job, even a job that ends during a restart; use this for an email or a payment. " +
  'With { everyReplica: true }, each replica gets the jobs that end while it runs, and misses the others; use this for a cache or a WebSocket.';

/**
 * Checks the options of the method `label`. An option that is undefined is refused too, because it mostly comes from a missing environment
 * variable.
 * @throws TypeError.
 */
export function checkOptions(label: string, options: unknown = {}): OnJobEndedOptions {
  const subject = `@OnJobEnded() of ${label}`;
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${subject} needs an object, such as { group: 'mailer', name: 'import' }`);
  for (const [key, value] of Object.entries(options)) {
    if (key !== 'group' && key !== 'name' && key !== 'everyReplica')
      throw new TypeError(`${subject} has the unknown option ${key}; the options are group, everyReplica and name`);
    if (!rules[key].schema.safeParse(value).success)
      throw new TypeError(`${subject} has an invalid ${key}; expected ${rules[key].expected}`);
  }
  if ('group' in options === 'everyReplica' in options)
    throw new TypeError(`${subject} needs exactly one of the options group and everyReplica. ${choice}`);
  return options as OnJobEndedOptions;
}

/** With a common group, each job would reach only one of two handlers. @throws TypeError. */
export function checkGroups(handlers: readonly JobEndedHandler[]): void {
  for (const { label, group } of handlers) {
    const [, second] = handlers.filter((other) => group !== undefined && other.group === group);
    if (second) throw new TypeError(`${label} and ${second.label} have the same group ${group}; give each its own`);
  }
}
