// Records the lines of terminals with their times, and draws them as an animated SVG.

export const columns = 100;
/** Changes of the screen within this time are combined into one frame (ms). */
const frameMs = 400;
/** The picture runs this many times as fast as the recording. */
export const speed = 4;
/** The time for which the last frame stays visible (ms of the recording). */
const lastFrameMs = 5_000 * speed;

/** A terminal that understands the control sequences of the progress bar. `frames` contains its lines at each change. */
export class Terminal {
  frames = [];
  #lines = [''];
  #row = 0;
  #column = 0;
  #saved = [0, 0];
  startedAt = Date.now();

  write(text) {
    for (const [token] of text.matchAll(/\x1b\[[?\d;]*[A-Za-z]|\x1b[78]|[\r\n]|[^\x1b\r\n]+/g)) this.#apply(token);
    const at = Date.now() - this.startedAt;
    const last = this.frames.at(-1);
    if (last && at - last.at < frameMs) last.lines = [...this.#lines];
    else this.frames.push({ at, lines: [...this.#lines] });
  }

  /** Writes text that does not come from a terminal, so its lines end without a carriage return. */
  print(text) {
    this.write(text.replaceAll('\n', '\r\n'));
  }

  #apply(token) {
    const line = this.#lines[this.#row];
    if (token === '\n') this.#lines[++this.#row] ??= '';
    else if (token === '\r' || token === '\x1b[1G') this.#column = 0;
    else if (token === '\x1b7') this.#saved = [this.#row, this.#column];
    else if (token === '\x1b8') [this.#row, this.#column] = this.#saved;
    else if (token === '\x1b[0K' || token === '\x1b[K') this.#lines[this.#row] = line.slice(0, this.#column);
    else if (token === '\x1b[2K') this.#lines[this.#row] = '';
    else if (!token.startsWith('\x1b')) {
      this.#lines[this.#row] =
        line.slice(0, this.#column).padEnd(this.#column) + token + line.slice(this.#column + token.length);
      this.#column += token.length;
    }
  }
}

/**
 * Returns each text with the number of its line (`row`) and the time in which it is visible (`from`, `to`). `to` is omitted if the text
 * stays until the end.
 */
function findSpans({ frames }) {
  const rows = Math.max(...frames.map(({ lines }) => lines.length));
  return Array.from({ length: rows }, (_, row) => row).flatMap((row) => {
    const spans = [];
    for (const { at, lines } of frames) {
      const text = (lines[row] ?? '').trimEnd();
      if (text === (spans.at(-1)?.text ?? '')) continue;
      if (spans.length > 0) spans.at(-1).to ??= at;
      spans.push({ row, text, from: at });
    }
    return spans.filter(({ text }) => text !== '');
  });
}

/** @type {[RegExp, string][]} */
const styles = [
  [/^\$/, 'command'],
  [/^note:/, 'note'],
  [/^job .* succeeded|^#/, 'good'],
];
const escapeXml = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/** Draws the terminals one below the other. CSS animations show each text during its time. */
export function draw(title, terminals) {
  const totalMs = Math.max(...terminals.map(({ frames }) => frames.at(-1).at)) + lastFrameMs;
  const fontSize = 15;
  const lineHeight = 21;
  const margin = 16;
  const width = Math.ceil(columns * fontSize * 0.602) + 2 * margin;
  const formatPercent = (ms) => `${((100 * ms) / totalMs).toFixed(2)}%`;
  const rules = [];
  let timed = 0;
  const parts = [];
  let top = 0;
  for (const terminal of terminals) {
    const spans = findSpans(terminal);
    const height = (Math.max(...spans.map(({ row }) => row)) + 1) * lineHeight + 2 * margin - 6;
    parts.push(`<rect x=".5" y="${top + 0.5}" width="${width - 1}" height="${height - 1}" rx="8"/>`);
    for (const { row, text, from, to } of spans) {
      const names = [styles.find(([pattern]) => pattern.test(text))?.[1]];
      if (from > frameMs || to !== undefined) {
        const id = `t${timed++}`;
        const end = to === undefined ? '' : `${formatPercent(to)}{opacity:0}`;
        const start = from > frameMs ? `0%{opacity:0}${formatPercent(from)}{opacity:1}` : '0%{opacity:1}';
        rules.push(`@keyframes ${id}{${start}${end}${to === undefined ? '100%{opacity:1}' : '100%{opacity:0}'}}`);
        rules.push(`.${id}{animation-name:${id}}`);
        names.push('timed', id, to !== undefined && 'past');
      }
      const y = top + margin + row * lineHeight + fontSize - 2;
      const classes = names.filter(Boolean).join(' ');
      parts.push(`<text x="${margin}" y="${y}"${classes && ` class="${classes}"`}>${escapeXml(text)}</text>`);
    }
    top += height + 10;
  }
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${top - 10}" width="${width}" height="${top - 10}" xml:space="preserve">
<title>${title}</title>
<style>
text{font:${fontSize}px ui-monospace,SFMono-Regular,Menlo,"DejaVu Sans Mono",Consolas,monospace;fill:#1f2328;white-space:pre}
rect{fill:#f6f8fa;stroke:#d1d9e0}
.command{font-weight:bold}.note{fill:#9a6700}.good{fill:#1a7f37}
@media(prefers-color-scheme:dark){text{fill:#e6edf3}rect{fill:#0d1117;stroke:#3d444d}.note{fill:#d29922}.good{fill:#3fb950}}
.past{opacity:0}
.timed{animation-duration:${Math.round(totalMs / speed)}ms;animation-timing-function:step-end;animation-iteration-count:infinite}
@media(prefers-reduced-motion:reduce){.timed{animation:none}}
${rules.join('\n')}
</style>
${parts.join('\n')}
</svg>
`;
}
