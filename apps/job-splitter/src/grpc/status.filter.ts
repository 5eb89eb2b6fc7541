import { Fault, type ApiOperation } from '@das/contracts';
import { LOGGER, type Logger, NEW_ID } from '@das/platform';
import { Metadata, type StatusObject, status } from '@grpc/grpc-js';
import {
  Catch,
  Inject,
  Injectable,
  SetMetadata,
  UseFilters,
  applyDecorators,
  type RpcExceptionFilter,
} from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { type Observable, throwError } from 'rxjs';
import { OPERATION } from '../operations/serves.js';
import { createInternalFault } from '../jobs/problem.js';

/** The gRPC status for each HTTP status of a fault. */
const statuses: Readonly<Record<number, StatusObject['code']>> = {
  400: status.INVALID_ARGUMENT,
  401: status.UNAUTHENTICATED,
  403: status.PERMISSION_DENIED,
  404: status.NOT_FOUND,
  408: status.DEADLINE_EXCEEDED,
  409: status.FAILED_PRECONDITION,
  413: status.RESOURCE_EXHAUSTED,
  416: status.OUT_OF_RANGE,
  422: status.INVALID_ARGUMENT,
  503: status.UNAVAILABLE,
  507: status.RESOURCE_EXHAUSTED,
};

/** Maximum size of the text of a status (bytes). Encoding can triple it, and clients refuse trailers above 8 KiB. */
const detailsBytesMax = 2_000;

/** Converts errors of gRPC handlers to a status. The trailer `das-code` contains the error code. */
@Catch()
@Injectable()
export class StatusFilter implements RpcExceptionFilter {
  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(NEW_ID) private readonly createId: () => string,
  ) {}

  catch(thrown: unknown): Observable<never> {
    return throwError(() => toStatus(thrown instanceof Fault ? thrown : this.logInternal(thrown)));
  }

  private logInternal(err: unknown): Fault {
    const id = this.createId();
    this.log.error({ id, err }, 'a gRPC call failed because of an internal error');
    return createInternalFault(id);
  }
}

function toStatus(fault: Fault): StatusObject {
  const { message, details, hint } = fault;
  const metadata = new Metadata();
  metadata.set('das-code', fault.code);
  // FAILED_PRECONDITION tells a client not to repeat the call.
  const code = fault.status === 409 && fault.retryable ? status.ABORTED : (statuses[fault.status] ?? status.INTERNAL);
  const parts = [message, details.expected && `expected ${details.expected}`, hint];
  // The conversion also replaces half of a surrogate pair, for which grpc-js would throw.
  const text = Buffer.from(parts.filter(Boolean).join('; ')).toString('utf8', 0, detailsBytesMax);
  return { code, details: text, metadata };
}

/** Makes a controller's method the handler of a call in das.proto. Guards see the call as `operation`, with the scope of its row. */
export const ServesGrpc = (service: string, call: string, operation: ApiOperation): MethodDecorator =>
  applyDecorators(GrpcMethod(service, call), SetMetadata(OPERATION, operation), UseFilters(StatusFilter));
