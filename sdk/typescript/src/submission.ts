// This entry point works in Node.js too. The default one would bring a module of Node.js into the bundle for browsers.
import { strToU8, zipSync } from 'fflate/browser';
import { hasTrait, idempotencyKeyPattern } from '@das/contracts';
import { toSubmittedCode } from './code.js';
import type { Script } from './types.js';

/** Lines in a temporary file, each with its line break. */
export interface SpooledLines {
  readonly bytes: number;
  /** A chunk is valid only until the caller asks for the next one. */
  read(): AsyncIterable<Uint8Array>;
  close(): Promise<void>;
}

/** The items of a submission, each as JSON. */
export type Lines = readonly string[] | SpooledLines;

export const isSpooled = (lines: Lines | undefined): lines is SpooledLines => lines !== undefined && 'read' in lines;

/** Call it when no request needs the lines any more. Never rejects. */
export async function freeLines(lines: Lines | undefined): Promise<void> {
  if (isSpooled(lines)) await lines.close();
}

/** A form whose last part is empty, and the content of that part. `FormData` itself can hold only what is in memory. */
export class FormWithInput {
  constructor(
    readonly form: FormData,
    readonly input: SpooledLines,
  ) {}
}

/**
 * Returns the body of a submission: JSON, or a form if it has items or files. The items are a part of the
 * form, because the JSON of a submission has room for only a few.
 * @throws TypeError if the code cannot be sent.
 */
export function createSubmission(options: object, code: Script | ((...args: never) => unknown), lines?: Lines): object {
  return assembleSubmission(options, packCode(code), lines);
}

/** The field `code` of a submission, and the archive or bundle to which it refers. */
export interface PackedCode {
  readonly fields: object;
  readonly archive?: Blob;
}

/** Like {@link createSubmission}, for code that is packed already. */
export function assembleSubmission(options: object, { fields, archive }: PackedCode, lines?: Lines): object {
  if (archive === undefined && lines !== undefined && !isSpooled(lines) && isSmallSharingJob(options, lines))
    return { ...options, code: fields, input: { items: lines.map((line): unknown => JSON.parse(line)) } };
  const spec = { ...options, code: fields, ...(lines && { input: { format: 'ndjson' } }) };
  if (lines === undefined && archive === undefined) return spec;
  const form = new FormData();
  form.append('spec', JSON.stringify(spec));
  if (archive) form.append('code', archive, 'code.zip');
  const text = isSpooled(lines) ? '' : lines?.map((line) => `${line}\n`).join('');
  if (text !== undefined) form.append('input', new Blob([text]), 'items.ndjson');
  return isSpooled(lines) ? new FormWithInput(form, lines) : form;
}

/** Maximum length of the items that travel in the JSON of a submission (characters). */
const inlineCharsMax = 64 * 1024;

/** Writing and parsing a form would be a noticeable part of the cost of such a job. */
function isSmallSharingJob({ shareWorkers }: { readonly shareWorkers?: boolean }, lines: readonly string[]): boolean {
  return shareWorkers === true && lines.reduce((sum, line) => sum + line.length + 1, 0) <= inlineCharsMax;
}

/** Returns the field `code` of a submission, and the archive of a script that has further files. */
function packCode(code: Script | ((...args: never) => unknown)): PackedCode {
  const fields = toSubmittedCode(code);
  const files = typeof code === 'function' ? {} : (code.files ?? {});
  if (Object.keys(files).length === 0) return { fields };
  // The text of a command is no file, so it stays outside the archive.
  if (hasTrait(fields.language, 'runsCommand')) return { fields, archive: createArchive(files) };
  const { language, filename, text } = fields;
  if (Object.hasOwn(files, filename))
    throw new TypeError(`the script itself gets the name ${filename}, so rename that entry of \`files\``);
  return { fields: { language, entry: filename }, archive: createArchive({ ...files, [filename]: text }) };
}

function createArchive(files: NonNullable<Script['files']>): Blob {
  const entries = Object.entries(files).map(([path, content]) => {
    if (typeof content === 'string') return [path, strToU8(content)] as const;
    // The library would take any other object for a folder.
    if (!ArrayBuffer.isView(content)) throw new TypeError(`the file ${path} must be a string or a Uint8Array`);
    return [path, content] as const;
  });
  return new Blob([zipSync(Object.fromEntries(entries))]);
}

/** Returns the key. @throws TypeError if no header can carry it unchanged. The cluster removes the quotes around a key. */
export function checkKey(key: string | undefined): string | undefined {
  if (key === undefined || (typeof key === 'string' && idempotencyKeyPattern.test(key) && !key.startsWith('"')))
    return key;
  throw new TypeError(
    'idempotencyKey must be a string of 1 to 255 visible ASCII characters, without spaces or a leading quote; encode or hash any other value',
  );
}
