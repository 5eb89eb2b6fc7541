import { formatExactJson } from '@das/input';

/** The script or the packed bundle of a submission. */
export interface CodeUpload {
  readonly filename: string;
  readonly bytes?: Uint8Array;
  readonly pack?: () => Iterable<Uint8Array>;
}

/** A file of the input. */
export interface InputPart {
  readonly name: string;
  /** Opens the file at its beginning. Standard input can be opened only once. */
  readonly open: () => AsyncIterable<Uint8Array>;
}

/** Parts of a submission: `spec` (JSON), `code` (the script), `input` (files, streamed). */
export interface SubmissionParts {
  readonly spec: object;
  /** ID of the job that this submission retries. */
  readonly retryOf?: string;
  /** The code of the job. Undefined if the cluster already stores the code. In this case, `spec` refers to the stored bundle. */
  readonly code: CodeUpload | undefined;
  readonly input: readonly InputPart[] | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** Closes an input that can be read only once. Undefined if the input can be sent again. */
  readonly close?: (() => void) | undefined;
}

/**
 * Yields the body of a multipart request without its closing delimiter, which {@link createMultipartEnd} returns. `boundary` must be random, so
 * that it does not occur in the data.
 */
export async function* createMultipartBody(
  { spec, code, input }: SubmissionParts,
  boundary: string,
): AsyncGenerator<Uint8Array, void> {
  const head = (name: string, type: string, filename?: string): string =>
    `--${boundary}\r\nContent-Disposition: form-data; name="${name}"${filename === undefined ? '' : `; filename="${filename}"`}\r\n` +
    `Content-Type: ${type}\r\n\r\n`;
  yield Buffer.from(`${head('spec', 'application/json')}${formatExactJson(spec)}\r\n`);
  if (code) {
    yield Buffer.from(head('code', 'application/octet-stream', escapeFilename(code.filename)));
    if (code.bytes !== undefined) yield code.bytes;
    yield* code.pack?.() ?? [];
    yield Buffer.from('\r\n');
  }
  for (const { name, open } of input ?? []) {
    yield Buffer.from(head('input', 'application/octet-stream', escapeFilename(name)));
    yield* open();
    yield Buffer.from('\r\n');
  }
}

/** Returns the closing delimiter of the body. Without it, nodes reject a submission as incomplete. */
export const createMultipartEnd = (boundary: string): Buffer => Buffer.from(`--${boundary}--\r\n`);

/** Escapes a file name for the header of a multipart part, in the same way as browsers. */
const escapeFilename = (name: string): string => name.replace(/[\r\n]/g, ' ').replaceAll('"', '%22');
