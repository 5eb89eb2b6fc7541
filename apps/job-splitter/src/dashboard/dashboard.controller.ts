import { Controller, Inject, Res } from '@nestjs/common';
import { Fault, type RequestOf, api } from '@das/contracts';
import { NEW_ID } from '@das/platform';
import type { Response } from 'express';
import { DashboardFilesService } from './dashboard-files.service.js';
import { Serves } from '../operations/serves.js';

/** The content security policy of the page. The page can load only its own files, and send requests only to its own node. */
const createPolicy = (nonce: string): string =>
  `default-src 'none'; script-src 'self'; style-src 'self' 'nonce-${nonce}'; font-src 'self'; img-src 'self' data:; ` +
  `connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`;

/** Text of `index.html` that each response replaces with a new nonce. */
const noncePlaceholder = '{nonce}';

/** Serves the web page of the cluster. */
@Controller()
export class DashboardController {
  constructor(
    @Inject(NEW_ID) private readonly createId: () => string,
    private readonly files: DashboardFilesService,
  ) {}

  @Serves(api.getPage)
  async getPage(_: object, @Res() response: Response): Promise<void> {
    const text = await this.files.readIndex();
    if (text === undefined)
      throw new Fault('NOT_FOUND', 'the web page was not built', { hint: 'run npm run build, and restart the node' });
    const nonce = this.createId();
    response.set({
      'Cache-Control': 'no-store',
      'Content-Security-Policy': createPolicy(nonce),
      'Referrer-Policy': 'no-referrer',
    });
    response.type('html').send(text.replaceAll(noncePlaceholder, nonce));
  }

  /** The name of a file changes with its content, so browsers may keep it for a year. */
  @Serves(api.getAsset)
  async getAsset({ name }: RequestOf<typeof api.getAsset>, @Res() response: Response): Promise<void> {
    const file = await this.files.readAsset(name);
    if (file === undefined) throw new Fault('NOT_FOUND', `the page has no file ${JSON.stringify(name.slice(0, 80))}`);
    response.set({
      'Cache-Control': 'public, max-age=31536000, immutable',
      'Content-Type': file.type,
      ...(file.isCompressed ? { 'Content-Encoding': 'gzip' } : {}),
    });
    response.end(file.bytes);
  }
}
