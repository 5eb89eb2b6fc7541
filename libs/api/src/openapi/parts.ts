import type { z } from 'zod';

/** One route of the REST API. */
export interface Route {
  readonly id: string;
  readonly summary: string;
  /** Schema of the path parameters other than `{id}`, which is always a job ID. */
  readonly pathParameters?: z.ZodType;
  readonly query?: z.ZodType;
  readonly headers?: z.ZodType;
  readonly body?: object;
  readonly responses: object;
  /** True if the route needs no token. */
  readonly open?: boolean;
}

/** Routes by method and path. */
export type Routes = Readonly<Record<`${'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE'} /${string}`, Route>>;

export const schemaRef = (name: string) => ({ $ref: `#/components/schemas/${name}` });
export const json = (description: string, name: string) => ({
  description,
  content: { 'application/json': { schema: schemaRef(name) } },
});
export const text = (description: string, type: string) => ({
  description,
  content: { [type]: { schema: { type: 'string' } } },
});
