import { type InputOf, type OperationAt, type RestOperation, parseRoute, toHttpRequest } from '@das/contracts';
import { type Reply, cancelBody, readErrorText } from './body.js';
import { ProblemError, parseProblem } from './errors.js';

/** The method and path of an operation, such as `GET /v1/jobs/{id}`. */
export type Route = RestOperation['http'];
/** A row of the table `api`, or only its route. A web page uses the route, because the table would add all schemas to its bundle. */
export type Operation<R extends Route> = R | { readonly http: R };
/** All fields of the path, the query and the JSON body. */
export type RequestAt<R extends Route> = InputOf<OperationAt<R>>;

/** The routes that have a JSON reply. */
type JsonRoute = Extract<RestOperation, { readonly reply: object }>['http'];
/** With `results`, the reply to a submission is not the job. */
type JsonRequestAt<R extends Route> = RequestAt<R> &
  ('results' extends keyof RequestAt<R> ? { readonly results?: false } : unknown);
type ReplyOf<O> = O extends { reply: { _zod: { output: infer Json } } } ? Json : never;
type JsonUploadOf<O> = O extends { upload: { 'application/json': { _zod: { input: infer Json } } } } ? Json : never;
type LinesOf<O> = O extends { upload: { 'application/x-ndjson': object } } ? string : never;
type UploadOf<O> = O extends { upload: object } ? JsonUploadOf<O> | LinesOf<O> | FormData | Blob : never;

/** Options that every operation accepts. */
export interface RequestOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Aborts the request and the reading of the response body. */
  readonly signal?: AbortSignal | undefined;
}
type OptionsAt<R extends Route> = RequestOptions & {
  /** The body of an operation that declares an upload: a form, bytes, a text with NDJSON, or a value that is sent as JSON. */
  readonly upload?: UploadOf<OperationAt<R>>;
};

/** The arguments of `fetch`, without the address. */
export interface HttpInit extends RequestOptions {
  readonly method: string;
  readonly body?: string | FormData | Blob;
}

/** Returns the route of an operation. */
export const getRoute = <R extends Route>(operation: Operation<R>): R =>
  typeof operation === 'string' ? operation : operation.http;

/** Appends a path to the URL of a node, which may end with a slash. */
export const joinUrl = (url: string, target: string): string => `${url.replace(/\/$/, '')}${target}`;

/** Calls the operations of the REST API. A subclass decides which node gets a request. */
export abstract class Client<Opened extends Reply> {
  /**
   * Returns the JSON reply of an operation. The client trusts the node and does not validate the fields.
   * @throws the errors of `open`; TypeError if the request selects NDJSON; ProblemError if another reply is not JSON.
   */
  async call<R extends JsonRoute>(
    operation: Operation<R>,
    request: JsonRequestAt<R>,
    options?: OptionsAt<R>,
  ): Promise<ReplyOf<OperationAt<R>>> {
    const response = await this.open<R>(operation, request, options);
    // A single line would be valid JSON, but not of the declared type.
    if (response.headers.get('content-type')?.startsWith('application/x-ndjson')) {
      await cancelBody(response);
      throw new TypeError(
        `${getRoute(operation)} succeeded, but its reply is NDJSON; use \`open\` instead of \`call\``,
      );
    }
    const text = await response.text();
    try {
      return JSON.parse(text) as ReplyOf<OperationAt<R>>;
    } catch {
      throw new ProblemError(parseProblem(response.status, text));
    }
  }

  /** Returns the successful response of an operation, whose body is not read yet. @throws ProblemError; the errors of `send`. */
  async open<R extends Route>(
    operation: Operation<R>,
    request: RequestAt<R>,
    options: OptionsAt<R> = {},
  ): Promise<Opened> {
    checkPath(getRoute(operation), request);
    const { upload, headers, signal } = options;
    const inQuery = upload !== undefined || (typeof operation === 'object' && 'inQuery' in operation);
    const { method, target, body: fields } = toHttpRequest(getRoute(operation), request, inQuery);
    const { type, body } = encodeBody(upload ?? fields);
    return this.send(target, { method, body, signal, headers: { ...(type && { 'content-type': type }), ...headers } });
  }

  /** Sends a request to `target`, a path with its query. Rejects unless the response is successful. */
  protected abstract send(target: string, init: HttpInit): Promise<Opened>;
}

/**
 * Rejects values that would select another route. URLs cannot contain the segments `.` and `..`, not even encoded, and `/v1/jobs/summary`
 * is not a job.
 */
function checkPath(route: Route, request: object): void {
  for (const { field } of parseRoute(route).parameters) {
    const value = String(Reflect.get(request, field));
    if (!(field === 'job' ? /^(\.{0,2}|summary)$/i : /^\.{0,2}$/).test(value)) continue;
    const code = 'REQUEST_INVALID';
    const detail = `${JSON.stringify(value)} is not a valid ${field}`;
    throw new ProblemError({
      type: `urn:das-node:error:${code}`,
      title: 'Invalid request',
      status: 400,
      code,
      detail,
      field,
    });
  }
}

/** A form gets no type here, because `fetch` adds one with the boundary. */
function encodeBody(value: unknown): { readonly type?: string; readonly body?: HttpInit['body'] } {
  // In Node.js, `instanceof FormData` would load all of `fetch`.
  if (value === undefined || Object.prototype.toString.call(value) === '[object FormData]')
    return { body: value as FormData | undefined };
  if (typeof value === 'string') return { type: 'application/x-ndjson', body: value };
  if (value instanceof Blob) return { type: 'application/octet-stream', body: value };
  return { type: 'application/json', body: JSON.stringify(value) };
}

/** Sends each request once, to one node, and without a time limit. */
export class NodeClient extends Client<Response> {
  constructor(
    readonly url: string,
    /** The credentials, such as the header `authorization`. */
    readonly headers: Readonly<Record<string, string>> = {},
    protected readonly fetchUrl = (address: string, init: RequestInit): Promise<Response> => fetch(address, init),
  ) {
    super();
  }

  /** @throws ProblemError; the error of `fetch` if the node does not respond. */
  protected async send(target: string, init: HttpInit): Promise<Response> {
    const response = await this.fetchUrl(joinUrl(this.url, target), {
      ...init,
      // A node never redirects. A redirect would pass the body and the secret of a session to another server.
      redirect: 'manual',
      headers: { ...this.headers, ...init.headers },
    });
    if (!response.ok) throw new ProblemError(parseProblem(response.status, await readErrorText(response)));
    return response;
  }
}
