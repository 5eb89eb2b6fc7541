import type { HttpRoute } from './http.js';
import type * as table from './table.js';

export * as api from './table.js';
export type { ApiOperation, InputOf } from './define.js';
export type { Submitted } from './job-batches.js';
export { type HttpRequest, type HttpRoute, type ParsedRoute, parseRoute, toHttpRequest } from './http.js';

/** Any operation that REST offers. */
export type RestOperation = Extract<(typeof table)[keyof typeof table], { readonly http: HttpRoute }>;

/** The operation of a route. With this type, the web page calls an operation by its route and contains none of the schemas. */
export type OperationAt<Route extends RestOperation['http']> = Extract<RestOperation, { readonly http: Route }>;
