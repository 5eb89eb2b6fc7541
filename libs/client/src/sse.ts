/** A server-sent event. */
export interface ServerEvent {
  readonly id: string | undefined;
  /** Name of the event (default: `message`). */
  readonly event: string;
  readonly data: string;
}

/** Maximum length of a line and of an event (characters). It limits the memory that a stream can use. */
const eventCharsMax = 64 * 1024 * 1024;

/** Splits a stream into lines without line ends. @throws Error if a line is longer than {@link eventCharsMax}. */
export async function* splitLines(body: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of body) {
    rest += decoder.decode(chunk, { stream: true });
    const lines = rest.split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > eventCharsMax) throw new Error('the node sent a line that is too long');
    for (const line of lines) yield line.endsWith('\r') ? line.slice(0, -1) : line;
  }
  if (rest !== '') yield rest;
}

/** Yields the events of a stream, without comments (keep-alives). @throws Error if an event is too long. */
export async function* readServerEvents(body: AsyncIterable<Uint8Array>): AsyncGenerator<ServerEvent, void> {
  let id: string | undefined;
  let [event, data] = ['message', ''];
  for await (const line of splitLines(body)) {
    if (line === '') {
      if (data !== '') yield { id, event, data: data.slice(0, -1) };
      [event, data] = ['message', ''];
    } else if (line.startsWith('data:')) data += `${line.slice(5).replace(/^ /, '')}\n`;
    else if (line.startsWith('event:')) event = line.slice(6).trim();
    else if (line.startsWith('id:')) id = line.slice(3).trim();
    if (data.length > eventCharsMax) throw new Error('the node sent an event that is too long');
  }
}
