import { type CommandOutcome, toCommandOutcome } from './command-outcome.js';
import { outcomeLineSchema } from './item-output.js';

/** Yields the complete lines of each page, without their line ends. A line can begin on an earlier page. */
export async function* splitPages(pages: AsyncIterable<Uint8Array>): AsyncGenerator<string[], void> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const page of pages) {
    const lines = decoder.decode(page, { stream: true }).split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    yield lines;
  }
}

/** Parses a line `{"item":…,"value":…}` or `{"item":…,"error":{…}}` of a command with text results. @throws SyntaxError, ZodError. */
export const parseCommandOutcome = (line: string): CommandOutcome =>
  toCommandOutcome(outcomeLineSchema.parse(JSON.parse(line)));
