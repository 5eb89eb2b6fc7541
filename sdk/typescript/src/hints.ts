/* Explains the errors that code has only because it does not run in the caller's process. A hint changes no outcome. */
import { type Failure, type Annotated, type Annotation, type JobView, reword } from '@das/contracts';

/** The facts about the code of a job on which the hints depend. */
export interface CodeFacts {
  /** Set if only the source of a function was sent. It says how that function gets further values. */
  readonly functionGets?: 'params' | 'arguments' | undefined;
  /** Set if a function or a module runs in a sandbox. */
  readonly isSandboxed?: boolean | undefined;
  /** Set if that sandbox has the network. */
  readonly hasNetwork?: boolean | undefined;
  /** Set if the job is known to retry no item. */
  readonly hasNoRetry?: boolean | undefined;
  /** Set if the job is known to come from `Pool.submit`. */
  readonly isPoolJob?: true;
}

type SandboxHint = readonly [RegExp, string];

const noUnixSockets = 'which has no Unix sockets under Landlock. Install bubblewrap on the nodes, or use TCP';
const withoutNetwork: readonly SandboxHint[] = [
  [/\bEAFNOSUPPORT \//, noUnixSockets],
  [
    /\b(ENETUNREACH|EAI_AGAIN|ENOTFOUND|ECONNREFUSED|EAFNOSUPPORT|fetch failed)\b/,
    'which has no network without the option network: true, and whose localhost is the node that runs the code',
  ],
];
const withNetwork: readonly SandboxHint[] = [
  [/\bECONNREFUSED (127\.|::1\b)/, 'whose localhost is the node that runs the code'],
  [/\bEAFNOSUPPORT\b/, noUnixSockets],
];

const fileHints: readonly SandboxHint[] = [
  [
    /\b(ENOENT|Cannot find (module|package))\b/,
    "which has only the files that the code imports by a fixed name. Add other files of the project with the option include: ['PATH'], and folders of the nodes with read: ['/PATH'], or with write: ['/PATH'] to create files there",
  ],
  [
    /\b(EROFS|EACCES)\b/,
    "whose code and files are read-only. Write to an absolute path in a folder of the nodes that the option write: ['/PATH'] names, or return the content. For a temporary file, use os.tmpdir()",
  ],
];

/** Returns the words of this client for an advice that the cluster gives in the terms of `das run`. */
function wordAdvice(annotation: Annotation): string | undefined {
  if (annotation.code === 'keepFiles') return 'return their contents, or use sandbox: false';
  if (annotation.code === 'avoidSecret')
    return 'do not read the file there (in Nest: ignoreEnvFile: true), and name its variables in the option env';
  if (annotation.code !== 'option') return undefined;
  const { option, values } = annotation;
  if (values !== undefined) return `${option}: [${values.map((value) => `'${value}'`).join(', ')}]`;
  if (option === 'sandbox' || option === 'network') return `${option}: true`;
  return ['include', 'env', 'timeoutMs'].includes(option) ? `the option ${option}` : undefined;
}

/** Replaces the flags in a text of the cluster by the options that have the same effect. */
export const nameOptions = (text: string, annotated: Annotated): string => reword(text, annotated, wordAdvice);

/** Returns what to do about an error with this message, such as `ReferenceError: x is not defined`. */
function findHint(message: string, { functionGets, isSandboxed, hasNetwork }: CodeFacts): string | undefined {
  const name = functionGets && /ReferenceError: (\S+) is not defined/.exec(message)?.[1];
  if (name !== undefined) return explainClosure(name, functionGets === 'params');
  // One pattern with `.*` between both parts would take minutes for a long hostile message.
  if (message.includes('Cannot find module') && /\.next\/(?:dev\/)?server\/assets\//.test(message))
    return "Turbopack copies the file of a new URL() without its imports. Pass the source instead, as in pathToFileURL(join(process.cwd(), 'workers/name.ts')), and set serverExternalPackages: ['@das-node/client'] in next.config.ts";
  const sandboxHints = [...(hasNetwork === true ? withNetwork : withoutNetwork), ...fileHints];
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

/** Many logs show only the message of an error, and only the cause of `fetch failed` names the reason. */
export const describeWithCauses = ({ message, thrown = [] }: Failure): string =>
  [message, ...thrown.slice(1).map((cause) => cause.message)].join('\ncaused by: ');

/** Adds the hint of {@link findHint} to the failure of a job or an item. */
export function explainFailure(failure: Failure, facts: CodeFacts): Failure {
  const explained = explainCause(failure, facts);
  if (!facts.hasNoRetry || !['ITEM_CRASHED', 'ITEM_TIMEOUT'].includes(failure.code)) return explained;
  const hints = [explained.hint, 'set the option retries to run such an item again'];
  return { ...explained, hint: hints.filter(Boolean).join('; ') };
}

function explainCause(failure: Failure, facts: CodeFacts): Failure {
  if (failure.limit !== undefined)
    return { ...failure, message: failure.limit.excess, hint: `raise the option ${failure.limit.option}` };
  const hint = findHint(describeWithCauses(failure), facts) ?? (failure.hint && nameOptions(failure.hint, failure));
  return { ...failure, message: nameOptions(failure.message, failure), hint };
}

/** Returns the job with its failure in the words of this client. */
export const explainView = <View extends Pick<JobView, 'failure'>>(view: View): View =>
  view.failure === undefined ? view : { ...view, failure: explainFailure(view.failure, {}) };

/** Like {@link explainFailure}, for a call of a pool. Its caller knows nothing of the item that stands for the call. */
export function explainCallFailure(failure: Failure, facts: CodeFacts): Failure {
  const message = reword(failure.message, failure, ({ code }) => (code === 'item' ? '' : undefined));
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

/** A node chooses the text of a note, and a terminal would interpret its control characters. */
export const escapeControls = (text: string): string =>
  text.replaceAll(/[^\P{Cc}\t\n]/gu, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`);
