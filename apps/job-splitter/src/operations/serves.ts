import { type ApiOperation, type HttpRoute, type ReplyOf, type RequestOf, parseRoute } from '@das/contracts';
import { HandlesRequest, RequestPattern, continueTrace, type CallContext, type TypedReply } from '@das/messaging';
import {
  HttpCode,
  Injectable,
  RequestMapping,
  RequestMethod,
  Res,
  SetMetadata,
  UseInterceptors,
  Version,
  applyDecorators,
  createParamDecorator,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import type { Request, Response } from 'express';
import type { Observable } from 'rxjs';
import { type Pages, PagesInterceptor } from './pages.interceptor.js';
import { type RawRequest, RequestPipe } from './request.pipe.js';
import { type Caller, getCaller } from '../shared/caller.js';

/** Adds the work for a REST request to the trace in its header `traceparent`. For NATS, the bus does the same. */
@Injectable()
export class TraceInterceptor implements NestInterceptor {
  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    if (context.getType() !== 'http') return next.handle();
    return continueTrace(context.switchToHttp().getRequest<Request>().get('traceparent'), () => next.handle());
  }
}

/** Key of the metadata that contains the operation of a handler. */
export const OPERATION = Symbol('Operation');

/** The facts that a handler knows about its caller. */
export interface Call {
  readonly caller: Caller;
  /** Aborted when the client disconnects. NATS does not report this. */
  readonly signal?: AbortSignal;
  /** True if the reply can have any size. Over NATS, it must fit into a message. */
  readonly isStream?: boolean;
}

type Result<O> = ReplyOf<O> | (O extends { paged: true } ? Pages : never);
type Handler<O> = O extends { bus: object; http: HttpRoute }
  ? (request: RequestOf<O>, call: Call) => Result<O> | Promise<Result<O>>
  : O extends { bus: object }
    ? (request: RequestOf<O>, message: CallContext) => Promise<ReplyOf<O> | TypedReply<ReplyOf<O>>>
    : (request: RequestOf<O>, ...decorated: never[]) => unknown;

/**
 * Makes a controller's method the handler of an operation, on every transport that the table names. The first argument is the validated
 * request. The handler of an upload or a stream adds `@Req()` and `@Res()` after it.
 * To find the handler of a route such as `POST /v1/jobs`, search libs/foundation/contracts/src/api for the route. That gives the name of
 * its operation, here `submitJob`. Then search for `@Serves(api.submitJob)`.
 */
export function Serves<O extends ApiOperation>(
  operation: O,
): <M extends Handler<O>>(target: object, key: string, descriptor: TypedPropertyDescriptor<M>) => void {
  const { http, bus, paged } = operation;
  return (target, key, descriptor: PropertyDescriptor) => {
    const apply = (...decorators: MethodDecorator[]) => applyDecorators(...decorators)(target, key, descriptor);
    apply(SetMetadata(OPERATION, operation));
    if (http === undefined) return bus && HandlesRequest(bus)(target, key, descriptor);
    apply(...toRouteDecorators(http, operation));
    RequestParameter(operation, RequestPipe)(target, key, 0);
    if (bus === undefined) return;
    apply(RequestPattern(bus), UseInterceptors(TraceInterceptor));
    CallParameter()(target, key, 1);
    if (!paged) return;
    apply(UseInterceptors(PagesInterceptor));
    // This tells Nest to send no response, because the interceptor sends it.
    Res()(target, key, 2);
  };
}

function toRouteDecorators(http: HttpRoute, { statuses = { 200: '' } }: ApiOperation): MethodDecorator[] {
  const { method, path, selector } = parseRoute(http);
  return [
    // The path of a file can contain slashes.
    RequestMapping({
      method: RequestMethod[method],
      path: path.replace('{path}', '*path').replace(/\{(\w+)\}/g, ':$1'),
    }),
    HttpCode(Number(Object.keys(statuses)[0])),
    // Nest routes only by method and path, but operations such as `GET /v1/jobs?view=row` differ in a parameter. So the parameter is declared
    // as a version of the route, and `ApiModule` tells Nest to read versions from the query. This has nothing to do with `/v1`.
    ...(selector === undefined ? [] : [Version(selector)]),
  ];
}

const RequestParameter = createParamDecorator((operation: ApiOperation, context: ExecutionContext): RawRequest => ({
  operation,
  context,
}));

/** Injects the {@link Call}. `Serves` does this by itself, except for an operation that only REST offers. */
export const CallParameter = createParamDecorator((_, context: ExecutionContext): Call =>
  context.getType() === 'http'
    ? createHttpCall(context.switchToHttp().getResponse())
    : { caller: getCaller(context.switchToRpc().getContext()) },
);

/** Returns the call of a REST request. */
export function createHttpCall(response: Response, caller = getCaller(response.req)): Call {
  const gone = new AbortController();
  response.once('close', () => response.writableFinished || gone.abort());
  return { signal: gone.signal, caller, isStream: true };
}
