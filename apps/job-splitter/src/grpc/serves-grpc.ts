import { OPERATION } from '@das/api';
import type { ApiOperation } from '@das/contracts';
import { SetMetadata, UseFilters, applyDecorators } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { StatusFilter } from './status.filter.js';

/** Makes a controller's method the handler of a call in das.proto. Guards see the call as `operation`, with the scope of its row. */
export const ServesGrpc = (service: string, call: string, operation: ApiOperation): MethodDecorator =>
  applyDecorators(GrpcMethod(service, call), SetMetadata(OPERATION, operation), UseFilters(StatusFilter));
