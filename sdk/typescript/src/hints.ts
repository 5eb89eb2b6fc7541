/* Explains the errors that code has only because it does not run in the caller's process. A hint changes no outcome. */
import { type Failure, nameItem } from '@das/contracts';

/** The facts about the code of a job on which the hints depend. */
export interface CodeFacts {
  /** Set if only the source of a function was sent. It says how that function gets further values. */
  readonly functionGets?: 'params' | 'arguments' | undefined;
  /** Set if a function or a module runs in a sandbox. */
  readonly isSandboxed?: boolean | undefined;
}

const sandboxHints: ReadonlyArray<readonly [RegExp, string]> = [
  [
    /\b(ENETUNREACH|EAI_AGAIN|ENOTFOUND|ECONNREFUSED|fetch failed)\b/,
    'which has no network without the option network: true, and whose localhost is not this machine',
  ],
  [
    /\b(ENOENT|Cannot find (module|package))\b/,
    "which has only the files that the code imports by a fixed name. Add others with the option include: ['PATH']",
  ],
  [
    /\b(EROFS|EACCES)\b/,
    'which cannot change the files of this program. Return the content, or use the option sandbox: false',
  ],
];

/** The flags of `das run` that notes recommend, with the options of this client for them. */
const replacements: ReadonlyArray<readonly [RegExp, string]> = [
  [/run it with --output-dir DIR/g, 'return their contents, or use sandbox: false'],
  [
    /let their program read a copy without it/g,
    'do not read the file there (in Nest: ignoreEnvFile: true), and name its variables in the option env',
  ],
  [/ this before your command:\n +(?=--include )/g, ' '],
  [/--(include|env|read|write) '?([^\s,;)']*[^\s,;)'.])'?/g, "$1: ['$2']"],
  [/--set progress-timeout\b/g, 'the option timeoutMs'],
  [/--no-sandbox\b/g, 'sandbox: false'],
  [/--(sandbox|network)\b/g, '$1: true'],
];

/** Replaces the flags in a note of the cluster by the options that have the same effect. Commands in backquotes remain. */
export const nameOptions = (note: string): string =>
  note
    .split(/(`das [^`]*`)/)
    .map((part, index) =>
      index % 2 === 1 ? part : replacements.reduce((text, [flag, option]) => text.replace(flag, option), part),
    )
    .join('');

/** Returns what to do about an error with this message, such as `ReferenceError: x is not defined`. */
function findHint(message: string, { functionGets, isSandboxed }: CodeFacts): string | undefined {
  const name = functionGets && /ReferenceError: (\S+) is not defined/.exec(message)?.[1];
  if (name !== undefined) return explainClosure(name, functionGets === 'params');
  const limit = isSandboxed ? sandboxHints.find(([pattern]) => pattern.test(message))?.[1] : undefined;
  return limit && `the code runs in a sandbox, ${limit}`;
}

function explainClosure(name: string, hasParams: boolean): string {
  const key = name.replace(/^this\./, '');
  const remedy = hasParams
    ? `Pass a value with the option { params: { ${key === name ? key : `${key}: ${name}`} } } and read it from the second argument: (item, { ${key} }) => …`
    : 'Pass a value as an argument, or give the pool a module';
  return (
    `only the source of the function is sent to the nodes, so it cannot use "${name}" from outside its body. ${remedy}. ` +
    'Define helpers inside the function, and load modules there with await import()'
  );
}

/** Adds the hint of {@link findHint} to the failure of a job or an item. */
export function explainFailure(failure: Failure, facts: CodeFacts): Failure {
  if (failure.limit !== undefined)
    return { ...failure, message: failure.limit.excess, hint: `raise the option ${failure.limit.option}` };
  const hint = findHint(failure.message, facts) ?? (failure.hint && nameOptions(failure.hint));
  // The message of an exception belongs to the user's code.
  const message = failure.code.endsWith('_RAISED') ? failure.message : nameOptions(failure.message);
  return { ...failure, message, hint };
}

/** Like {@link explainFailure}, for a call of a pool. Its caller knows nothing of the item that stands for the call. */
export function explainCallFailure(failure: Failure, item: number, facts: CodeFacts): Failure {
  const subject = `${nameItem(item)}: `;
  const message = failure.message.startsWith(subject) ? failure.message.slice(subject.length) : failure.message;
  return explainFailure({ ...failure, message }, facts);
}

/** Adds the hint of {@link findHint} to the message and the stack of an error, because a log shows only one of them. */
export function explainError(error: Error, facts: CodeFacts): void {
  const { name, message, stack } = error as Record<keyof Error, unknown>;
  const hint = typeof name === 'string' && typeof message === 'string' && findHint(`${name}: ${message}`, facts);
  if (!hint) return;
  error.message = `${message}\nhint: ${hint}`;
  if (typeof stack === 'string') error.stack = stack.replace(message, () => error.message);
}
