/** Maximum size of the text that the page reads for a preview (characters). */
const charactersMax = 2_000_000;
/** Maximum number of characters that the page shows of one line. Browsers draw longer lines slowly. */
const lineCharactersMax = 100_000;

export interface Lines {
  readonly lines: readonly string[];
  readonly isComplete: boolean;
  /** True if a line was too long, so that `lines` contains only its start. */
  readonly isCut: boolean;
}

/** Reads only the first lines of a response, because a result can be larger than the memory of the browser. Then closes the connection. */
export async function readLines(response: Response, max: number, lineMax = lineCharactersMax): Promise<Lines> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  let isComplete = false;
  while (!isComplete && text.length < charactersMax && countLines(text) <= max) {
    const chunk = await reader?.read();
    isComplete = chunk?.done ?? true;
    text += chunk?.value ?? '';
  }
  await reader?.cancel();
  const lines = text.split('\n');
  // The text after the last line break is empty or an incomplete line. An incomplete line is shown only if there is no other line.
  const last = lines.pop() ?? '';
  const shown = lines.length === 0 && last !== '' ? [last] : lines.slice(0, max);
  return {
    lines: shown.map((line) => line.slice(0, lineMax)),
    isComplete: isComplete && lines.length <= max,
    isCut: shown.some((line) => line.length > lineMax),
  };
}

function countLines(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count += 1;
  return count;
}
