import { type CallHandler, type ExecutionContext, Injectable, type NestInterceptor } from '@nestjs/common';
import { StoreClient } from '@das/store-client';
import type { Response } from 'express';
import { type Observable, mergeMap } from 'rxjs';
import { type BytesPage, readPages } from '../shared/read-pages.js';
import { endAtRestart } from '../shared/restarts.js';
import { type ToText, sendLines } from '../shared/streaming.js';

/**
 * The reply of a paged operation: NDJSON of any length. The handler runs once for a REST request, so `last` means the same job on all
 * pages.
 */
export class Pages {
  /** `read` returns the page at a cursor, or the first page. With `toText`, a REST client can ask for plain text instead of JSON. */
  constructor(
    readonly read: (cursor: string | undefined) => Promise<BytesPage<string>>,
    readonly options: { readonly toText?: ToText } = {},
  ) {}
}

/** Sends the reply of a paged operation: all pages over REST, and one page over NATS. */
@Injectable()
export class PagesInterceptor implements NestInterceptor {
  constructor(private readonly store: StoreClient) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const send = (reply: unknown): Promise<unknown> =>
      context.getType() === 'http'
        ? this.sendAll(reply, context.switchToHttp().getResponse())
        : readOne(reply, context.switchToRpc().getData());
    return next.handle().pipe(mergeMap(send));
  }

  private async sendAll(reply: unknown, response: Response): Promise<void> {
    if (reply instanceof Pages)
      await sendLines(response, endAtRestart(readPages(this.store, reply.read)), reply.options);
    else response.json(reply);
  }
}

async function readOne(reply: unknown, { cursor }: { readonly cursor?: string }): Promise<unknown> {
  if (!(reply instanceof Pages)) return reply;
  const { bytes, next } = await reply.read(cursor);
  return { body: { next }, raw: bytes };
}
