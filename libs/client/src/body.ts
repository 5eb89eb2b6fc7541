/** Maximum length of the text of an error response (characters). Problem documents are much shorter. */
const errorCharsMax = 1024 * 1024;

/** Yields the data of a response. Closes the connection if the caller stops early. */
export async function* readBody(response: Response): AsyncGenerator<Uint8Array, void> {
  // Safari cannot iterate over a stream.
  const reader = (response.body as ReadableStream<Uint8Array> | null)?.getReader();
  if (reader === undefined) return;
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    await reader.cancel();
  }
}

/** Returns the text of an error response. Stops reading after {@link errorCharsMax}, because the server may not be a node. */
export async function readErrorText(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of readBody(response)) {
    text += decoder.decode(chunk, { stream: true });
    if (text.length > errorCharsMax) break;
  }
  return text;
}
