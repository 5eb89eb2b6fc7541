import { Injectable, type NestMiddleware } from '@nestjs/common';
import type { NextFunction, Request, Response } from 'express';
import { ApiSettings } from '../shared/config.js';

/** Cookies and the secret of a session are not allowed. So another page always needs the token, even if its user is signed in. */
const preflight = {
  'Access-Control-Allow-Methods': 'GET, HEAD, POST, PUT, PATCH, DELETE',
  'Access-Control-Allow-Headers': 'Authorization, Content-Type, Idempotency-Key, Last-Event-ID, Range, traceparent',
  'Access-Control-Max-Age': '600',
};

/** Lets the web pages in `DAS_CORS_ORIGINS` call the API. Browsers block all other pages. */
@Injectable()
export class CorsMiddleware implements NestMiddleware {
  constructor(private readonly settings: ApiSettings) {}

  use(request: Request, response: Response, next: NextFunction): void {
    const origins = this.settings.DAS_CORS_ORIGINS;
    if (origins === undefined) return next();
    response.vary('Origin');
    const { origin } = request.headers;
    if (origin === undefined || !origins.includes(origin)) return next();
    response.set({ 'Access-Control-Allow-Origin': origin, 'Access-Control-Expose-Headers': '*' });
    if (request.method === 'OPTIONS') response.status(204).set(preflight).end();
    else next();
  }
}
