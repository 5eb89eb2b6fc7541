import type { IncomingMessage } from 'node:http';
import { type CanActivate, type ExecutionContext, ForbiddenException } from '@nestjs/common';

/** Any web page can make a browser send a form to localhost, and so start jobs. A browser adds the header `Origin` to such a request. */
export class NoOriginGuard implements CanActivate {
  canActivate(context: ExecutionContext): boolean {
    const { headers } = context.switchToHttp().getRequest<IncomingMessage>();
    if (headers.origin !== undefined) throw new ForbiddenException('web pages may not call this service; use curl');
    return true;
  }
}
