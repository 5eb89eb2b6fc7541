import { jobOptionsSchema } from '../job-options.js';
import { resourceLimitsSchema } from '../values/resources.js';

/** The options that every node knows. Never add a name: nodes announce all other options in their heartbeats (ADR 19). */
const firstOptions = new Set(
  `name venv python network env read write outputFiles strictJson resume retries retryDelayMs tolerate halt timeoutMs deadlineMs
  cpus gpus placement priority concurrency itemsPerSlot rate speculativeAttempts itemsPerPart buckets reuse sample keep objects origin
  limits limits.memoryBytes limits.cpuMs limits.wallMs limits.processes limits.fileBytes limits.scratchBytes limits.itemOutputBytes
  limits.stepOutputBytes limits.outputFileBytes limits.logBytes limits.logLinesPerSecond`.split(/\s+/),
);

/** The scheduler asks for each node and each part. */
const listed = new WeakMap<object, readonly string[]>();

const listNames = (values: object = {}): string[] =>
  Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [name]));

/** Returns the names of the options that are set, and that the first release does not know. */
export function listNewOptions(options: { readonly limits?: object | undefined }): readonly string[] {
  let names = listed.get(options);
  if (names === undefined) {
    const all = [...listNames(options), ...listNames(options.limits).map((name) => `limits.${name}`)];
    listed.set(options, (names = all.filter((name) => !firstOptions.has(name))));
  }
  return names;
}

/** Returns whether a node has announced all of these new options. */
export const knowsOptions = (
  { newOptions }: { readonly newOptions?: readonly string[] | undefined },
  names: readonly string[],
): boolean => names.every((name) => newOptions?.includes(name));

/** The names that a node announces. None is ever withdrawn, because the other nodes of a rolling upgrade ask for it. */
export const knownNewOptions = [
  ...listNewOptions({ ...jobOptionsSchema.shape, limits: resourceLimitsSchema.shape }),
  'layer',
];
