import type { Announcement, Operation } from '@das/contracts';
import {
  Catch,
  type ExceptionFilter,
  type ExecutionContext,
  SetMetadata,
  UseFilters,
  applyDecorators,
} from '@nestjs/common';
import { Ctx, EventPattern, MessagePattern, Payload } from '@nestjs/microservices';
import { type Observable, throwError } from 'rxjs';
import type { CallContext, TypedReply } from '../ports/service-bus.js';

/**
 * Passes errors of message handlers to {@link BusStrategy} unchanged. Nest's own filter would replace every error by "Internal server
 * error".
 */
@Catch()
class FaultFilter implements ExceptionFilter {
  catch(exception: unknown): Observable<never> {
    return throwError(() => exception);
  }
}

/** The operation or the announcements that a method handles. The decorators store them, and {@link BusStrategy} reads them. */
export type BusExtras =
  | { readonly operation: Operation<unknown, unknown> }
  | { readonly announcements: ReadonlyArray<Announcement<unknown>> };

/** Key of the metadata that names the operation of a handler. */
const OPERATION = Symbol('Operation');

type Method<Body, Result> = (body: Body, context: CallContext) => Result;
type TypedDecorator<Body, Result> = <M extends Method<Body, Result>>(
  target: object,
  key: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void;
type MaybePromise<T> = T | Promise<T>;

/**
 * Makes a controller's method `(body, context)` the handler of an operation. The method returns a body, or `{ body, raw }`. If it throws an
 * error, the caller gets the error as a Fault. If no reply arrives, the caller sends the request again, so the method may run twice for one
 * request. Several calls may run at the same time.
 */
export function HandlesRequest<Request, Reply>(
  operation: Operation<Request, Reply>,
): TypedDecorator<Request, MaybePromise<Reply | TypedReply<Reply>>> {
  return addHandler(applyDecorators(RequestPattern(operation), SetMetadata(OPERATION, operation)));
}

/**
 * Returns the operation of the current request, for an interceptor or a guard.
 * @throws TypeError if the handler lacks {@link HandlesRequest}.
 */
export function getHandledOperation(context: ExecutionContext): Operation<unknown, unknown> {
  const handler = context.getHandler();
  const operation = Reflect.getMetadata(OPERATION, handler) as Operation<unknown, unknown> | undefined;
  if (operation === undefined) throw new TypeError(`${handler.name} has no operation: use @HandlesRequest(operation)`);
  return operation;
}

/** Subscribes a method to an operation like {@link HandlesRequest}, but leaves its arguments and its filter to other decorators. */
export function RequestPattern(operation: Operation<unknown, unknown>): MethodDecorator {
  return MessagePattern(operation.subject, { operation });
}

/**
 * Makes a controller's method `(body, context)` the handler of announcements. `context.gap` is true if earlier announcements were lost.
 */
export function HandlesAnnouncement<Body>(...announcements: Array<Announcement<Body>>): TypedDecorator<Body, unknown> {
  const subjects = announcements.map(({ subject }) => subject);
  return addHandler(EventPattern<string[]>(subjects, { announcements }));
}

/** Makes a controller's method a handler with the arguments `(body, context)`. By default, Nest passes only the body. */
function addHandler(pattern: MethodDecorator): MethodDecorator {
  return (target, key, descriptor) => {
    pattern(target, key, descriptor);
    UseFilters(FaultFilter)(target, key, descriptor);
    Payload()(target, key, 0);
    Ctx()(target, key, 1);
  };
}
