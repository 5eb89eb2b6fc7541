import { createParser } from 'eventsource-parser';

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
  const decoder = new TextDecoder();
  const events: ServerEvent[] = [];
  const parser = createParser({
    maxBufferSize: eventCharsMax,
    onEvent: ({ id, event = 'message', data }) => events.push({ id, event, data }),
    onError: ({ type }) => {
      if (type === 'max-buffer-size-exceeded') throw new Error('the node sent an event that is too long');
    },
  });
  for await (const chunk of body) {
    parser.feed(decoder.decode(chunk, { stream: true }));
    yield* events.splice(0);
  }
}
