/*
 * Messages, hints and notes are written for a user of `das`, and their wording can change at any time. So a program never searches such a
 * text. The place that writes the text adds an annotation, which is a code with details, and programs decide by that.
 */
import { z } from 'zod';
import { removeDuplicates } from '@das/kernel';

/** Maximum number of annotations of one object. */
const annotationsMax = 32;

const quote = z.string().min(1).max(5_000).describe('the words of the text that say this; a client can replace them');

export const annotationSchema = z.discriminatedUnion('code', [
  z.object({
    code: z.literal('option').describe('the text names an option of the job by its flag'),
    quote,
    option: z
      .string()
      .max(80)
      .describe('the field of a submission, such as `limits.logBytes`, or `sandbox` or `include`'),
    values: z.array(z.string().max(4_096)).max(100).optional().describe('the recommended values of a list'),
  }),
  z.object({
    code: z.literal('outage').describe('a node is not ready, because it lacks this component'),
    quote,
    component: z.enum(['bus', 'store', 'leader', 'executor']),
  }),
  z.object({ code: z.literal('item').describe('the message begins with the item that has failed'), quote }),
  z.object({ code: z.literal('field').describe('the message begins with the invalid field of the request'), quote }),
  z.object({ code: z.literal('keepFiles').describe('the text advises how a job keeps its files'), quote }),
  z.object({ code: z.literal('avoidSecret').describe('the text advises how items can avoid a secret'), quote }),
  z.object({ code: z.literal('stopConfirmed').describe('the note answers a request to stop the job') }),
  z.object({ code: z.literal('uploading').describe('the note only says that an upload to a host takes long') }),
  z.object({ code: z.literal('awaitsHosts').describe('the job waits for SSH hosts that are still connecting') }),
  z.object({
    code: z.literal('orphaned').describe('the job is paused because its client has ended, as after a reboot'),
  }),
  z.object({ code: z.literal('sharedStorage').describe("the node that refuses the job has the submitter's files") }),
  z.object({ code: z.literal('tokenEnded').describe('the rejected token is known, but has expired or was revoked') }),
  z.object({ code: z.literal('outOfRange').describe('the value of the field is too small or too large') }),
  z.object({ code: z.literal('commandSyntax').describe('the syntax error is in a command, and not in a script') }),
  z.object({ code: z.literal('restHint').describe('the hint is useful only to a caller of the REST API') }),
]);
export type Annotation = z.infer<typeof annotationSchema>;
export type Outage = Extract<Annotation, { code: 'outage' }>;

/** Version 0.3.0 sends no annotations, and a later version can send unknown ones. In both cases, the reader has only the text. */
export const annotationsSchema = z
  .array(annotationSchema)
  .max(annotationsMax)
  .optional()
  .catch(undefined)
  .describe('what the texts mean, as codes with details');

/** An error, a failure, a note or any other object with texts for people. */
export interface Annotated {
  readonly annotations?: Annotation[] | undefined;
}

/** A message that is no error. */
export interface Note extends Annotated {
  readonly message: string;
}

/** Returns whether a text has an annotation with this code. */
export const hasAnnotation = ({ annotations = [] }: Annotated, code: Annotation['code']): boolean =>
  annotations.some((one) => one.code === code);

/** Returns the outages in a reply of `/health/ready`. */
export const listOutages = ({ annotations = [] }: Annotated): Outage[] =>
  annotations.filter((one) => one.code === 'outage');

/** Returns the annotations for a text that consists of several others. Many nodes can give the same reason. */
export function joinAnnotations(texts: readonly Annotated[]): Annotation[] {
  const all = texts.flatMap(({ annotations = [] }) => annotations);
  return removeDuplicates(all, JSON.stringify).slice(0, annotationsMax);
}

/** Returns the annotation for a text that names an option. `words` is the flag, with the `values` if it has any. */
export const annotateOption = (option: string, words = `--${option}`, values?: string[]): Annotation => ({
  code: 'option',
  quote: words,
  option,
  ...(values && { values }),
});

/** Returns the text in the words of a client. A quote remains if `word` returns undefined for its annotation. */
export function reword(
  text: string,
  { annotations = [] }: Annotated,
  word: (annotation: Annotation) => string | undefined,
): string {
  const quoting = annotations.filter((one) => 'quote' in one);
  // `--include PATH` must be replaced before `--include`.
  quoting.sort((one, other) => other.quote.length - one.quote.length);
  return quoting.reduce((result, one) => result.replaceAll(one.quote, () => word(one) ?? one.quote), text);
}
