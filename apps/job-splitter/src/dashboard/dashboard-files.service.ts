import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { Injectable } from '@nestjs/common';
import { locateFile } from '@das/kernel/installation';

/** The folder that the build of `apps/dashboard` creates. */
const folder = locateFile('apps/dashboard/dist/');
const types: Readonly<Record<string, string>> = {
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
  woff2: 'font/woff2',
};
/** The name of a built file contains a digest of its content, and no folder. */
const assetName = /^[\w-]{1,80}\.(js|css|svg|woff2)$/;

export interface PageFile {
  readonly type: string;
  readonly bytes: Uint8Array;
  readonly isCompressed: boolean;
}

/** Reads the files of the web page. Keeps scripts, styles and fonts in memory after the first request. */
@Injectable()
export class DashboardFilesService {
  readonly #assets = new Map<string, Promise<PageFile | undefined>>();

  /** Returns the text of the page, or undefined if the page was not built. The file is small, so it is read each time. */
  readIndex(): Promise<string | undefined> {
    return readFile(join(folder, 'index.html'), 'utf8').catch(() => undefined);
  }

  /** Returns a script, style or font, or undefined if it does not exist. */
  async readAsset(name: string): Promise<PageFile | undefined> {
    if (!assetName.test(name)) return undefined;
    const known = this.#assets.get(name);
    if (known !== undefined) return known;
    const found = load(name);
    // Keep only existing files. Otherwise requests for invented names could fill the memory.
    if ((await found) !== undefined) this.#assets.set(name, found);
    return found;
  }
}

async function load(name: string): Promise<PageFile | undefined> {
  const bytes = await readFile(join(folder, 'assets', name)).catch(() => undefined);
  const type = types[name.slice(name.lastIndexOf('.') + 1)];
  if (bytes === undefined || type === undefined) return undefined;
  const isCompressed = !name.endsWith('.woff2');
  return { type, bytes: isCompressed ? await promisify(gzip)(bytes, { level: 9 }) : bytes, isCompressed };
}
