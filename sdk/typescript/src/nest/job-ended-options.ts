import { consumerGroupFields, filteredNameSchema } from '@das/contracts';
import type { JobEndedHandler } from './job-ended-listener.js';
import type { OnJobEndedOptions } from './on-job-ended.js';
import { joinCallName } from './provider-host.js';

const toSchema = (isValid: (value: unknown) => boolean) => ({
  safeParse: (value: unknown) => ({ success: isValid(value) }),
});

const rules = {
  group: {
    schema: consumerGroupFields.group,
    expected: '1 to 128 letters, digits, ".", "_", ":" or "-", the first a letter or digit',
  },
  everyReplica: { schema: toSchema((value) => value === true), expected: 'true' },
  provider: { schema: toSchema((value) => typeof value === 'function'), expected: 'the class of a provider' },
  method: { schema: filteredNameSchema, expected: 'the name of a method' },
  name: { schema: filteredNameSchema, expected: 'a text of 1 to 200 characters' },
};

const choice =
  "With { group: 'mailer' }, one replica handles each job, even a job that ends during a restart; use this for an email or a payment. " +
  'With { everyReplica: true }, each replica gets the jobs that end while it runs, and misses the others; use this for a cache or a WebSocket.';

/**
 * Parses the options of the method `label`. An option that is undefined is refused too, because it mostly comes from a missing environment
 * variable.
 * @throws TypeError.
 */
export function parseOptions(label: string, options: unknown = {}): Pick<JobEndedHandler, 'group' | 'filter'> {
  const subject = `@OnJobEnded() of ${label}`;
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${subject} needs an object, such as { group: 'mailer', name: 'import' }`);
  for (const [key, value] of Object.entries(options)) {
    if (!Object.hasOwn(rules, key))
      throw new TypeError(`${subject} has the unknown option ${key}; the options are ${Object.keys(rules).join(', ')}`);
    const { schema, expected } = rules[key as keyof typeof rules];
    if (!schema.safeParse(value).success) throw new TypeError(`${subject} has an invalid ${key}; expected ${expected}`);
  }
  if ('group' in options === 'everyReplica' in options)
    throw new TypeError(`${subject} needs exactly one of the options group and everyReplica. ${choice}`);
  if ('provider' in options !== 'method' in options || ('method' in options && 'name' in options))
    throw new TypeError(`${subject} needs either both provider and method, or a name, or none of them`);
  const { group, name = null, provider, method } = options as OnJobEndedOptions;
  return { group, filter: provider === undefined ? name : { method: joinCallName(provider.name, method) } };
}

/** With a common group, each job would reach only one of two handlers. @throws TypeError. */
export function checkGroups(handlers: readonly JobEndedHandler[]): void {
  for (const { label, group } of handlers) {
    const [, second] = handlers.filter((other) => group !== undefined && other.group === group);
    if (second) throw new TypeError(`${label} and ${second.label} have the same group ${group}; give each its own`);
  }
}
