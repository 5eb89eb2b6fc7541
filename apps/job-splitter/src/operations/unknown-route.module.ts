import { Fault } from '@das/contracts';
import { All, Controller, Module, Req } from '@nestjs/common';
import type { Request } from 'express';

@Controller()
class UnknownRouteController {
  @All('{*path}')
  reject(@Req() { method, path }: Request): never {
    throw new Fault('NOT_FOUND', `the route ${method} ${path.slice(0, 200)} does not exist`, {
      hint: 'GET /openapi.json lists all requests',
      annotations: [{ code: 'restHint' }],
    });
  }
}

/**
 * Handles every request that no other module handles, so the host must import it last. Nest runs guards only for known routes. With this
 * route, a client without credentials cannot find out which routes exist.
 */
@Module({ controllers: [UnknownRouteController] })
export class UnknownRouteModule {}
