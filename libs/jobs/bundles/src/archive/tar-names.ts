import { isUtf8 } from 'node:buffer';
import { tryOr } from '@das/kernel';
import { Header } from 'tar';
import { decodeFileName } from '../file-name.js';

const blockBytes = 512;
/** Maximum size of an entry that describes the next entry (bytes). The parser does not read larger ones either. */
const metaBytesMax = 1024 * 1024;
const metaTypes = /^(NextFileHasLong|OldGnuLongPath|(Old|Global)?ExtendedHeader)/;

/** The first bytes of gzip and zstd, in hexadecimal. */
const compressedStart = /^(1f8b|28b52ffd)/;

/** The facts about a file that the entries before it contain. The names are Latin-1 text, which keeps every byte. */
type Overrides = Partial<Record<string, string>>;

/**
 * Yields a tar archive in which names that are not UTF-8 are replaced as in {@link decodeFileName}. The parser of `tar` would replace their
 * bytes by U+FFFD, so different files would get the same name. Damaged data passes unchanged, so that the parser reports it.
 * @throws Error with the code TAR_COMPRESSED for compressed data, which the parser would unpack before any limit applies.
 */
export async function* escapeTarNames(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void> {
  const steps = walkEntries();
  const first = steps.next().value;
  let step = first;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of archive) {
    rest = Buffer.concat([rest, chunk]);
    if (step === first && compressedStart.test(rest.toString('hex', 0, 4)))
      throw Object.assign(new Error('it has compressed data in place of its first header'), { code: 'TAR_COMPRESSED' });
    const ready: Buffer[] = [];
    while (rest.length >= step.pass + step.read) {
      const read = rest.subarray(step.pass, step.pass + step.read);
      ready.push(rest.subarray(0, step.pass));
      rest = rest.subarray(step.pass + step.read);
      step = steps.next(read).value;
      ready.push(...(step.insert ?? []), read);
    }
    const passed = Math.min(step.pass, rest.length);
    yield Buffer.concat([...ready, rest.subarray(0, passed)]);
    step.pass -= passed;
    rest = rest.subarray(passed);
  }
  if (rest.length > 0) yield rest;
}

/** Put `insert` before the bytes that were read last. Then let `pass` bytes pass, and read `read` bytes. */
interface Step {
  readonly insert?: readonly Buffer[];
  pass: number;
  readonly read: number;
}

function* walkEntries(): Generator<Step, never, Buffer> {
  let overrides: Overrides = {};
  let block = yield { pass: 0, read: blockBytes };
  for (let header = readHeader(block); header !== undefined; header = readHeader(block)) {
    const { type, size = 0 } = header;
    if (!metaTypes.test(type)) {
      const insert = createNameEntries({ ...readNames(block), ...overrides });
      const bytes = type === 'Directory' ? 0 : Number(overrides['size'] ?? size);
      overrides = {};
      block = yield { insert, pass: roundToBlocks(bytes), read: blockBytes };
    } else if (size <= metaBytesMax) {
      const body = yield { pass: 0, read: roundToBlocks(size) };
      overrides = { ...overrides, ...readOverrides(type, body.toString('latin1', 0, size)) };
      block = yield { pass: 0, read: blockBytes };
    } else break;
  }
  for (;;) yield { pass: Infinity, read: 0 };
}

/** Returns undefined at the end of the archive, and for a damaged header. */
function readHeader(block: Buffer): Header | undefined {
  const header = tryOr(() => new Header(block), undefined);
  return header?.cksumValid ? header : undefined;
}

function readNames(block: Buffer): Overrides {
  const read = (at: number, bytes: number): string => cutAtZero(block.toString('latin1', at, at + bytes));
  const prefix = block.toString('latin1', 257, 263) === 'ustar\0' ? read(345, 155) : '';
  return { path: prefix === '' ? read(0, 100) : `${prefix}/${read(0, 100)}`, linkpath: read(157, 100) };
}

function readOverrides(type: string, text: string): Overrides {
  if (type === 'GlobalExtendedHeader') return {};
  if (type.includes('Long')) return { [type.endsWith('Linkpath') ? 'linkpath' : 'path']: cutAtZero(text) };
  const records = text.matchAll(/(?<=^|\n)\d+ (path|linkpath|size(?==\d+\n))=([^\n]*)/g);
  return Object.fromEntries([...records].map(([, key = '', value]) => [key, value]));
}

/** Returns GNU entries that replace the names of the next entry. Returns none for names in UTF-8. */
const createNameEntries = ({ path = '', linkpath = '' }: Overrides): Buffer[] => [
  ...createNameEntry('NextFileHasLongPath', Buffer.from(path, 'latin1')),
  ...createNameEntry('NextFileHasLongLinkpath', Buffer.from(linkpath, 'latin1')),
];

function createNameEntry(type: Header['type'], name: Buffer): Buffer[] {
  if (isUtf8(name)) return [];
  const text = Buffer.from(decodeFileName(name));
  const head = Buffer.alloc(blockBytes);
  new Header({ path: '././@LongLink', type, size: text.length }).encode(head);
  return [head, Buffer.concat([text], roundToBlocks(text.length))];
}

const cutAtZero = (text: string): string => text.replace(/\0.*/s, '');
const roundToBlocks = (bytes: number): number => Math.ceil(bytes / blockBytes) * blockBytes;
