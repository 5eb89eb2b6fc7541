/* Maps requests to HTTP. This file imports no schemas, so that the web page can use it. */

type HttpMethod = 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/**
 * A method and a path, such as `GET /v1/jobs/{id}`. Each `{name}` is a field of the request, and `{id}` is the field `job`. If operations
 * share a path, one fixed parameter selects among them: `GET /v1/jobs?view=row`.
 */
export type HttpRoute = `${HttpMethod} /${string}`;

/** The parts of an {@link HttpRoute}. */
export interface ParsedRoute {
  readonly method: HttpMethod;
  readonly path: string;
  /** The fixed parameter, such as `view=row`. */
  readonly selector: string | undefined;
  /** The parameters of the path, each with the field of the request that it contains. */
  readonly parameters: readonly { readonly name: string; readonly field: string }[];
  /** True if the other fields of a request are a JSON body, and false if they are the query. */
  readonly hasBody: boolean;
}

/** Splits a route into its parts. */
export function parseRoute(route: HttpRoute): ParsedRoute {
  const [method, path, selector] = route.split(/[ ?]/) as [HttpMethod, string, string?];
  const parameters = [...path.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => ({
    name,
    field: name === 'id' ? 'job' : name,
  }));
  return { method, path, selector, parameters, hasBody: ['POST', 'PUT', 'PATCH'].includes(method) };
}

/** A request for `fetch`. */
export interface HttpRequest {
  readonly method: HttpMethod;
  /** The path with its query, both encoded. */
  readonly target: string;
  /** The value to send as JSON, if there is one. */
  readonly body: object | undefined;
}

/**
 * Distributes the fields of a request to the path, the query and the body. Undefined fields are omitted. With `isUpload`, the caller
 * provides the body, so all fields outside the path go to the query.
 */
export function toHttpRequest(route: HttpRoute, request: object, isUpload = false): HttpRequest {
  const { method, path, selector, parameters, hasBody } = parseRoute(route);
  const fields = new Map<string, unknown>(Object.entries(request).filter(([, value]) => value !== undefined));
  let target = path;
  for (const { name, field } of parameters) {
    target = target.replace(`{${name}}`, encodeURIComponent(String(fields.get(field))));
    fields.delete(field);
  }
  if (hasBody && !isUpload) return { method, target, body: Object.fromEntries(fields) };
  const format = (value: unknown) => encodeURIComponent(String(typeof value === 'boolean' ? Number(value) : value));
  const pairs = [...fields].map(([name, value]) => `${name}=${format(value)}`);
  const query = [...(selector ? [selector] : []), ...pairs].join('&');
  return { method, target: query === '' ? target : `${target}?${query}`, body: undefined };
}
