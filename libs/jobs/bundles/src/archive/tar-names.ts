import { Header } from 'tar';
import { decodeFileName } from '../file-name.js';

export const blockBytes = 512;
export const roundToBlocks = (bytes: number): number => Math.ceil(bytes / blockBytes) * blockBytes;

/**
 * Returns the names of a tar entry, decoded as in {@link decodeFileName}. The parser of `tar` replaces bytes that are not UTF-8 by U+FFFD, so
 * different files would get the same name. `head` contains all headers of the entry, and the parser must have accepted them.
 */
export function readTarNames(head: Buffer): { path: string; linkpath: string } {
  const names = new Map<string, Buffer>();
  for (let at = 0; ;) {
    const { type, size = 0 } = new Header(head, at);
    const body = head.subarray(at + blockBytes, at + blockBytes + size);
    if (type === 'NextFileHasLongPath') names.set('path', body);
    else if (type === 'NextFileHasLongLinkpath') names.set('linkpath', body);
    else if (type === 'ExtendedHeader' || type === 'OldExtendedHeader') addRecords(body, names);
    else if (type !== 'GlobalExtendedHeader') {
      const block = head.subarray(at);
      const prefix = block.toString('latin1', 257, 263) === 'ustar\0' ? decode(block.subarray(345, 500)) : '';
      const path = names.get('path');
      return {
        path: path ? decode(path) : (prefix && `${prefix}/`) + decode(block.subarray(0, 100)),
        linkpath: decode(names.get('linkpath') ?? block.subarray(157, 257)),
      };
    }
    at += blockBytes + roundToBlocks(size);
  }
}

/** A record of a PAX header has the form `LENGTH KEY=VALUE\n`. Its value can contain line breaks. */
function addRecords(body: Buffer, values: Map<string, Buffer>): void {
  for (let at = 0; body[at];) {
    const space = body.indexOf(' ', at);
    const equals = body.indexOf('=', space);
    at += Number(body.toString('latin1', at, space));
    values.set(body.toString('latin1', space + 1, equals), body.subarray(equals + 1, at - 1));
  }
}

const decode = (field: Buffer): string =>
  decodeFileName(field.includes(0) ? field.subarray(0, field.indexOf(0)) : field);
