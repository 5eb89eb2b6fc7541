/* Everything that a command prints passes one `Form`, except the unchanged output of a job. The options choose the form once. */
import type { JobEvent, Shares, Annotation } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { FieldFlag } from './core/cli-errors.js';
import { formatNote } from './core/format-note.js';
import { formatBar, formatLogLines, formatProgress, toJobProgress } from './core/progress.js';
import { formatErrorAsJson, formatErrorAsText } from './errors.js';
import type { ProcessIo } from './process-io.js';

/** Minimum interval between two progress lines (ms). */
const lineEveryMs = 2_000;

type Streams = Pick<ProcessIo, 'out' | 'err' | 'terminal' | 'getColumns' | 'showStatus'>;

/** How a command presents itself. Results go to standard output, and everything else to standard error. */
export interface Presenter {
  /** Prints a result. Programs get `value`, and people `text`. */
  readonly print: (value: unknown, text: string) => Promise<void>;
  /** Prints a result for which programs and people need different requests. Only one of the functions is called. */
  readonly printEither: (ways: Readonly<Record<'text' | 'json', () => Promise<void>>>) => Promise<void>;
  /** Prints a fact. Programs get `value`, or nothing if it is undefined. People get `lines`. */
  readonly report: (value: unknown, ...lines: string[]) => void;
  /** Prints a note. A note is not an error. Only programs get its annotations. */
  readonly note: (message: string, annotations?: Annotation[]) => void;
  /** Prints what is true of every good run, such as its success. `--quiet` hides it, so that cron sends no mail. */
  readonly routine: Pick<Presenter, 'note' | 'report'>;
  /** Prints a warning, which is text in every form. */
  readonly warn: (message: string) => void;
  /** Prints a question or a step of the command, which is text in every form. */
  readonly say: (line: string) => void;
  /** `own` names the flags for the fields of this command. Prints nothing for an error that was already reported. */
  readonly reportError: (thrown: unknown, own?: readonly FieldFlag[]) => void;
  /** Shows the progress of a download on a terminal, or removes it. */
  readonly showBar: (text: string | undefined) => void;
  /** Begins to show the events of a job. */
  readonly openProgress: (options: ProgressOptions) => ProgressView;
  /** Whether long lists are shortened, and a short job is not announced. */
  readonly isBrief: boolean;
  /** Whether standard output may get the bytes of a command. */
  readonly allowsBytes: boolean;
  /** How the standard error of a job appears. */
  readonly jobErrors: 'bytes' | 'events' | 'hidden';
}

interface ProgressOptions {
  readonly clock: Clock;
  /** `--bar`: the progress is a bar, also without a terminal. */
  readonly bar?: boolean | undefined;
  /** The results of a pipe show its progress. In a file, lines of progress would interrupt the output of a command. */
  readonly output?: 'pipe' | 'command' | undefined;
  /** Returns the text of each machine in the bar. */
  readonly formatShares?: (shares: Shares) => readonly string[];
}

interface ProgressView {
  showEvent(event: JobEvent): void;
  /** Removes the progress bar, so that other lines can follow. */
  close(): void;
}

export function choosePresenter(
  { json, quiet }: { readonly json?: boolean | undefined; readonly quiet?: boolean },
  io: Streams,
): Presenter {
  const form = json === true ? createJsonForm(io) : createHumanForm(io);
  if (quiet !== true) return { ...form, routine: form };
  return json === true ? { ...form, routine: form, jobErrors: 'hidden' } : toQuietForm(form);
}

type PlainForm = Omit<Presenter, 'routine'>;

const createHumanForm = (io: Streams): PlainForm => ({
  print: (_, text) => io.out(`${text}\n`),
  printEither: ({ text }) => text(),
  report: (_, ...lines) => lines.forEach((line) => io.err(line)),
  note: (message) => io.err(formatNote(message, io.getColumns?.())),
  warn: (message) => io.err(`warning: ${message}`),
  say: (line) => io.err(line),
  reportError: (thrown, own) => formatErrorAsText(thrown, own).forEach((line) => io.err(line)),
  showBar: (text) => void (io.terminal && io.showStatus?.(text)),
  openProgress: (options) => openHumanProgress(io, options),
  isBrief: true,
  allowsBytes: true,
  jobErrors: 'bytes',
});

function createJsonForm(io: Streams): PlainForm {
  const { warn, say } = createHumanForm(io);
  const report = (value: unknown): void => void (value !== undefined && io.err(JSON.stringify(value)));
  return {
    print: (value) => io.out(`${JSON.stringify(value) ?? ''}\n`),
    printEither: ({ json }) => json(),
    report,
    note: (message, annotations) => report({ event: 'note', message, annotations }),
    warn,
    say,
    reportError: (thrown) => formatErrorAsJson(thrown).forEach(say),
    showBar: () => undefined,
    openProgress: () => ({ showEvent: report, close: () => undefined }),
    isBrief: false,
    allowsBytes: false,
    jobErrors: 'events',
  };
}

const toQuietForm = (form: PlainForm): Presenter => ({
  ...form,
  routine: { note: () => undefined, report: () => undefined },
  // As for a command, only a bar shows the progress.
  openProgress: (options) => form.openProgress({ ...options, output: options.output ?? 'command' }),
  jobErrors: 'hidden',
});

/** Shows the progress as a bar on a terminal, and otherwise as lines. */
function openHumanProgress(io: Streams, { clock, bar, output, formatShares }: ProgressOptions): ProgressView {
  const hasBar = io.terminal || bar === true;
  const showsProgress = bar === true || output === undefined || (output === 'command' && hasBar);
  let lastLine = '';
  let lastAt = -Infinity;
  const showLine = (line: string): void => {
    if (clock.monotonic() - lastAt < lineEveryMs) return;
    if (line !== lastLine) io.err(line);
    lastLine = line;
    lastAt = clock.monotonic();
  };
  return {
    showEvent(event) {
      if (event.event === 'log') io.err(formatLogLines(event));
      if (event.event === 'note') io.err(formatNote(event.message, io.getColumns?.()));
      if (event.event !== 'progress' || !showsProgress) return;
      if (hasBar) io.showStatus?.(formatBar(toJobProgress(event), event.shares && formatShares?.(event.shares)), bar);
      else showLine(formatProgress(toJobProgress(event)));
    },
    close: () => void (hasBar && io.showStatus?.(undefined, bar)),
  };
}
