/** Formats a number with separators: `12,345,678`. The first call of `toLocaleString` would take longer than a short job. */
export const formatNumber = (value: number): string => String(Math.round(value)).replace(/\B(?=(?:\d{3}){1,6}$)/g, ',');

/** Formats a number of things: `1 item`, `2,000 items`. */
export const formatCount = (value: number, what: string): string =>
  `${formatNumber(value)} ${what}${value === 1 ? '' : 's'}`;

/** Formats a size as `512 bytes`, `1.5 KiB` or `2 GiB`, with at most one decimal place. */
export function formatBytes(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB'];
  const power = bytes < 1024 ? 0 : Math.min(3, Math.floor(Math.log2(bytes) / 10));
  return `${Math.round((bytes / 1024 ** power) * 10) / 10} ${units[power] ?? ''}`;
}

/** Returns a command line that a shell splits into exactly these words. */
export const formatShellWords = (words: readonly string[]): string =>
  words.map((word) => (/^[\w./:=@%+,-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(' ');

/** Formats a duration: `0.8 s`, `12 s`, `3 min 05 s`, `2 h 07 min`. */
export function formatDuration(ms: number): string {
  if (ms < 9_950) return `${(ms / 1000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const pad = (value: number): string => String(value).padStart(2, '0');
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${pad(seconds % 60)} s`;
  return `${Math.floor(seconds / 3600)} h ${pad(Math.floor((seconds % 3600) / 60))} min`;
}

/** Returns a text that can neither begin another line nor control a terminal. A row of spaces could fill a line too. */
export const toOneLine = (text: string): string =>
  text
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/[\p{Cc}\p{Bidi_C}]/gu, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Returns a text of a node as one line that begins with `[NODE]`. The mark replaces that name at the beginning of the text. */
export const markSender = (node: string, text: string): string =>
  `[${node}] ${toOneLine(text.startsWith(`${node} `) ? text.slice(node.length + 1) : text)}`;
