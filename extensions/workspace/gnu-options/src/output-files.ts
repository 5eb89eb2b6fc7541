/* The file of `--joblog`, in the format of GNU parallel. Either program can resume from the file of the other. */

export const joblogHeader = 'Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand\n';

export interface JoblogEntry {
  /** From 0. */
  readonly item: number;
  readonly host: string;
  readonly startedAt: number;
  readonly runMs: number;
  readonly outputBytes: number;
  /** -1 if the command has not ended by itself. */
  readonly exitCode: number;
  readonly signal: number;
  readonly command: string;
}

/** Returns the columns Starttime and JobRuntime. */
export const formatTimes = (startedAt: number, runMs: number): string =>
  `${(startedAt / 1_000).toFixed(3)}\t${(runMs / 1_000).toFixed(3).padStart(10)}`;

export function formatJoblogLine({
  item,
  host,
  startedAt,
  runMs,
  outputBytes,
  exitCode,
  signal,
  command,
}: JoblogEntry): string {
  return `${[item + 1, host, formatTimes(startedAt, runMs), 0, outputBytes, exitCode, signal, command.replaceAll('\n', '\0')].join('\t')}\n`;
}

/**
 * Returns the items that a resumed job skips, as ranges [from, to). With `repeatsFailed`, the last line of an item must show a success.
 * @throws RangeError with the number of a line that is not of a joblog.
 */
export function listLoggedRanges(text: string, repeatsFailed: boolean): Array<[number, number]> {
  const isSkipped = new Map<number, boolean>();
  // A line without its end was cut off, for example by a full disk.
  for (const [at, line] of text.split('\n').slice(0, -1).entries()) {
    const [, number, exitCode, signal] = /^([1-9]\d{0,14})(?:\t[^\t]*){5}\t(-?\d+)\t(\d+)\t/.exec(line) ?? [];
    if (number !== undefined) isSkipped.set(Number(number) - 1, !repeatsFailed || (exitCode === '0' && signal === '0'));
    else if (`${line}\n` !== joblogHeader) throw new RangeError(String(at + 1));
  }
  const ranges: Array<[number, number]> = [];
  for (const item of [...isSkipped.keys()].filter((one) => isSkipped.get(one)).sort((a, b) => a - b)) {
    const last = ranges.at(-1);
    if (last?.[1] === item) last[1] += 1;
    else ranges.push([item, item + 1]);
  }
  return ranges;
}

/** Returns the newest command of each item of a job log, by its number from 1. Ignores lines of another form. */
export function readLoggedCommands(text: string): Map<number, string> {
  const lines = text.matchAll(/(?<=^|\n)(\d+)(?:\t[^\t\n]*){7}\t([^\n]*)\n/g);
  return new Map(Array.from(lines, ([, number, command]) => [Number(number), command!]));
}

/* The paths of the files of `--results`, as in GNU parallel. */

export type ResultPaths = Readonly<Record<'stdout' | 'stderr' | 'seq', string>>;

const inFolder = (folder: string): ResultPaths => ({
  stdout: `${folder}stdout`,
  stderr: `${folder}stderr`,
  seq: `${folder}seq`,
});

/** Returns the paths for a name whose placeholders are replaced. With a slash at its end, it is a folder. */
export const nameResultFiles = (name: string): ResultPaths =>
  name.endsWith('/') ? inFolder(name) : { stdout: name, stderr: `${name}.err`, seq: `${name}.seq` };

/** Returns the paths `ROOT/NAME/VALUE/NAME/VALUE/…`. The pairs are sorted by their names, which are numbers without a header. */
export function nameResultFolder(
  root: string,
  pairs: ReadonlyArray<readonly [name: string, value: string]>,
): ResultPaths {
  const sorted = pairs.toSorted(([a], [b]) => Number(a) - Number(b) || (a < b ? -1 : Number(a > b)));
  return inFolder(`${[root, ...sorted.flat().map(toFolderName)].join('/')}/`);
}

const nameBytesMax = 255;

/** GNU parallel leaves `..` unchanged. Here no item can lead out of the root. */
function toFolderName(text: string): string {
  const chars = Array.from(
    text
      .replaceAll('\\', '\\\\')
      .replaceAll('/', '\\_')
      .replace(/^\.\.$/, '\\..'),
  ).slice(0, nameBytesMax);
  while (Buffer.byteLength(chars.join('')) > nameBytesMax) chars.pop();
  return chars.join('');
}
