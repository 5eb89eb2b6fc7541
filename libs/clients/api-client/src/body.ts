/** Maximum length of the text of an error response (characters). Problem documents are much shorter. */
const errorCharsMax = 1024 * 1024;

/** The members of a `Response` that the clients need. So a program can replace `fetch` with something that loads faster. */
export interface Reply extends Pick<Response, 'url' | 'ok' | 'status' | 'text'> {
  readonly headers: Pick<Response['headers'], 'get'>;
  readonly body: ReadableStream<Uint8Array> | (AsyncIterable<Uint8Array> & { destroy(): unknown }) | null;
}

/** Yields the data of a response. Closes the connection if the caller stops early. */
export async function* readBody({ body }: Reply): AsyncGenerator<Uint8Array, void> {
  if (body === null) return;
  if (!('getReader' in body)) return void (yield* body);
  // Safari cannot iterate over a stream.
  const reader = body.getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    await reader.cancel();
  }
}

/** Closes the connection of a response whose body is not needed. */
export async function cancelBody({ body }: Reply): Promise<void> {
  if (body !== null) await ('cancel' in body ? body.cancel() : body.destroy());
}

/** Returns the text of an error response. Stops reading after {@link errorCharsMax}, because the server may not be a node. */
export async function readErrorText(response: Reply): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of readBody(response)) {
    text += decoder.decode(chunk, { stream: true });
    if (text.length > errorCharsMax) break;
  }
  return text;
}
