import { type Problem, optionFields, hasAnnotation, reword } from '@das/contracts';

/** A field of the REST API, and the flag that sets it. */
export interface FieldFlag {
  readonly path: string;
  readonly flag: string;
}

/** Fields of the REST API, and the options that set them. */
const options: Readonly<Record<string, string>> = {
  ...Object.fromEntries(optionFields.map(({ path, flag }) => [path, flag])),
  code: 'SCRIPT',
  'code.language': 'SCRIPT',
  'code.text': 'SCRIPT',
  command: '--command',
  'command.words': '--command',
  'Idempotency-Key': '--set idempotency-key',
  input: '--input',
  'input.delimiter': '--colsep',
  'input.encoding': '--encoding',
  'input.grid': '--grid',
  'input.header': '--header',
  'input.range': '--range',
  'input.sheet': '--set sheet',
  'input.skipRows': '--set skip-rows',
  limit: '--last',
  metadata: '--set metadata',
  params: '--param',
  'placement.id': '--node',
  'placement.name': '--node',
  sample: '--sample',
  state: '--state',
};

/** For some error codes, a hint that replaces the hint of the API, which does not apply to the command line. */
const hints: Readonly<Record<string, string>> = {
  INPUT_MISSING: 'give --input FILE or --range A:B, or define def split(params) in the script',
};

/** The parts of an error that the command line prints: a complete problem document of the API, or some of its fields. */
export type ErrorText = Partial<Problem> & Pick<Problem, 'detail'>;

/**
 * Replaces the field names and hints of the REST API with names of options and hints for the command line. `own` lists the flags that only
 * the current command has.
 */
export function toCliError(error: ErrorText, own: readonly FieldFlag[] = []): ErrorText {
  const ranged = withRange(error);
  const { field, detail, hint, annotations: _annotations, ...rest } = ranged;
  const option = field === undefined ? undefined : (own.find(({ path }) => path === field)?.flag ?? options[field]);
  const help = findOwnHint(error) ?? (hasAnnotation(error, 'restHint') ? undefined : hint);
  return {
    ...rest,
    detail: reword(detail, ranged, ({ code }) =>
      code === 'field' && option !== undefined ? `${option}: ` : undefined,
    ),
    ...(field === undefined ? {} : { field: option ?? field }),
    ...(help === undefined ? {} : { hint: help }),
  };
}

/** In `das run Rscript -e 'f("{}")'`, the shell of the person has removed the quotes, and bash then reads the words again. */
function findOwnHint(error: ErrorText): string | undefined {
  if (!hasAnnotation(error, 'commandSyntax')) return hints[error.code ?? ''];
  return `if a word is code of another language, add -q before the command, so that no shell reads it: das run -q Rscript -e 'f("{}")' ::: a b`;
}

/** The API states the bounds of a value in milliseconds and bytes. This function states them as the user would type them. */
function withRange(error: ErrorText): ErrorText {
  const range = optionFields.find(({ path }) => path === error.field)?.range;
  if (range === undefined || !hasAnnotation(error, 'outOfRange')) return error;
  const quote = `${error.field}: `;
  return {
    ...error,
    detail: `${quote}the value is out of range`,
    expected: range,
    annotations: [{ code: 'field', quote }],
  };
}

/** The next step if a login has an address of this machine. Its other addresses are announced by the nodes, and may be out of reach. */
export const restoreTunnel =
  'start the program that serves the local port again, such as kubectl port-forward, ssh -L or docker compose up';

export const isLoopbackUrl = (url: string): boolean =>
  /^https?:\/\/(127(\.\d+){3}|localhost|\[::1\])(:|\/|$)/.test(url);
