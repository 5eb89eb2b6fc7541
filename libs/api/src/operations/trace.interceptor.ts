import { continueTrace } from '@das/messaging';
import { type CallHandler, type ExecutionContext, Injectable, type NestInterceptor } from '@nestjs/common';
import type { Request } from 'express';
import type { Observable } from 'rxjs';

/** Adds the work for a REST request to the trace in its header `traceparent`. For NATS, the bus does the same. */
@Injectable()
export class TraceInterceptor implements NestInterceptor {
  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    if (context.getType() !== 'http') return next.handle();
    return continueTrace(context.switchToHttp().getRequest<Request>().get('traceparent'), () => next.handle());
  }
}
