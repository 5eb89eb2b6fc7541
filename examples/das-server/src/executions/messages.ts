// The JSON formats of the command router. ../../recordings/master.json has an example of each.
import { z } from 'zod';
import type { Atom } from '../core/atom-table.js';
import { QueryError } from '../core/query.js';
import type { Answer } from '../core/search.js';

/** A real server checks only this much before it accepts a request. Invalid parameters fail the execution. */
export const commandSchema = z.object({ command: z.literal('query'), params: z.record(z.string(), z.unknown()) });

const parametersSchema = z.strictObject({
  query: z.object({ syntax: z.literal('metta'), tokens: z.array(z.string()) }),
  use_metta_as_query_tokens: z.literal(true, 'this server reads only MeTTa, so the value must be true'),
  populate_metta_mapping: z.boolean().default(false),
  /** 0 requests all answers. */
  max_answers: z.int().min(0).default(0),
  count_flag: z.boolean().default(false),
  max_bundle_size: z.int().min(1).default(1_000),
  /** Selects the importances of a real server. Here they are 0 in every context. */
  context: z.string().min(1).optional(),
});

export type QueryParameters = z.output<typeof parametersSchema>;

/** @throws QueryError if a parameter is invalid, or if this server does not implement it. */
export function parseParameters(params: unknown): QueryParameters {
  const { data, error } = parametersSchema.safeParse(params);
  if (error) throw new QueryError(`The parameters are invalid:\n${z.prettifyError(error).slice(0, 1_000)}`);
  return data;
}

/** The last status of an execution. */
export type Outcome =
  | { readonly status: 'completed'; readonly duration_ms: number; readonly total_items: number }
  | { readonly status: 'error'; readonly message: string }
  | { readonly status: 'aborted' };

/** Returns an answer as a real server sends it. The importance is 0, because this server has no attention broker. */
export function formatAnswer({ assignment, expressions }: Answer, hasMetta: boolean): object {
  const formatAssignment = (field: keyof Atom): object =>
    Object.fromEntries([...assignment].map(([variable, atom]) => [variable.slice(1), atom[field]]));
  return {
    assignment: formatAssignment('handle'),
    assignment_metta: hasMetta ? formatAssignment('metta') : {},
    handles: [expressions.map(({ handle }) => handle)],
    importance: 0,
    metta_expressions: [hasMetta ? expressions.map(({ metta }) => metta) : []],
    strength: 0,
  };
}
