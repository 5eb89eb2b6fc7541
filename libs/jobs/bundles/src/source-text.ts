import { isAscii, isUtf8 } from 'node:buffer';
import { Fault, detectLanguage, defaultLanguage, hasTrait } from '@das/contracts';

/** Matches the comment in which a Python source declares its encoding (PEP 263). Python reads this comment only in the first two lines. */
const codingLine = /^[ \t\f]*#.*?coding[:=][ \t]*([-\w.]+)/;
const blankOrComment = /^[ \t\f]*(#.*)?$/;
const lineEnd = /\r\n|\r|\n/;
const byteOrderMark = Buffer.from([0xef, 0xbb, 0xbf]);
const replacement = '\ufffd';
/** Number of bytes at the beginning of a source that are searched for the declaration of its encoding. */
const headBytes = 4_096;

/**
 * Decodes a script. A Python source can declare its encoding. All other languages use UTF-8. A byte order mark is kept.
 * @throws Fault SCRIPT_SYNTAX if the bytes of a Python source are not valid in its encoding.
 */
export async function decodeSource(bytes: Buffer, filename: string, language?: string): Promise<string> {
  if (!hasTrait(language ?? detectLanguage(filename) ?? defaultLanguage, 'declaresEncoding'))
    return bytes.toString('utf8');
  const encoding = findEncoding(bytes);
  if (encoding === undefined || /^utf-?8/i.test(encoding)) {
    if (isUtf8(bytes)) return bytes.toString('utf8');
    throw createEncodingFault(bytes, filename, encoding ?? 'UTF-8');
  }
  const text = await decodeDeclared(bytes, encoding);
  if (text.includes(replacement)) throw createEncodingFault(bytes, filename, encoding);
  return text;
}

/** The library follows browsers, which read ASCII and Latin-1 as Windows-1252. Python does not. */
async function decodeDeclared(bytes: Buffer, encoding: string): Promise<string> {
  if (/^(?:us[-_])?ascii$/i.test(encoding)) return isAscii(bytes) ? bytes.toString('latin1') : replacement;
  if (/^(?:latin|l|iso[-_]?8859)[-_]?1$/i.test(encoding)) return bytes.toString('latin1');
  // Its tables would delay each command.
  const { default: iconv } = await import('iconv-lite');
  return iconv.encodingExists(encoding) ? iconv.decode(bytes, encoding) : replacement;
}

function findEncoding(bytes: Buffer): string | undefined {
  if (bytes.subarray(0, 3).equals(byteOrderMark)) return undefined;
  const [first = '', second = ''] = bytes.toString('latin1', 0, headBytes).split(lineEnd, 2);
  return codingLine.exec(first)?.[1] ?? (blankOrComment.test(first) ? codingLine.exec(second)?.[1] : undefined);
}

function createEncodingFault(bytes: Buffer, filename: string, encoding: string): Fault {
  const lines = bytes.toString('latin1').split('\n');
  const index = Math.max(
    0,
    lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1'))),
  );
  return new Fault('SCRIPT_SYNTAX', `${filename}, line ${index + 1}: the text is not ${encoding}`, {
    field: 'code',
    expected: 'UTF-8, or the encoding that the first line declares',
    hint: 'save the file as UTF-8, or begin it with a line like # -*- coding: latin-1 -*-',
    line: index + 1,
    text: (lines[index] ?? '').trimEnd().slice(0, 500),
  });
}
